package io.leasefs.s3.api;

import com.google.common.base.Splitter;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Selects the request headers that are stored with an object and returned with it. */
final class ObjectHeaders {
  static final List<String> CONTENT =
      List.of(
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "content-type",
          "expires");

  private static final String USER_PREFIX = "x-amz-meta-";
  private static final int MAX_USER_BYTES = 2048;
  private static final int MAX_STORED_BYTES = 5120;

  private ObjectHeaders() {}

  static SortedMap<String, String> of(S3Request request) {
    SortedMap<String, String> headers = new TreeMap<>();
    headers.putAll(request.headersUnder(USER_PREFIX));
    if (bytes(headers, -USER_PREFIX.length()) > MAX_USER_BYTES) {
      throw S3Error.METADATA_TOO_LARGE.exception(
          "User metadata has at most " + MAX_USER_BYTES + " bytes.");
    }
    for (String name : CONTENT) {
      request
          .header(name)
          .map(value -> name.equals("content-encoding") ? withoutChunking(value) : value)
          .filter(value -> !value.isEmpty())
          .ifPresent(value -> headers.put(name, value));
    }
    if (bytes(headers, ": \n".length()) > MAX_STORED_BYTES) {
      throw S3Error.METADATA_TOO_LARGE.exception(
          "The headers of an object have at most " + MAX_STORED_BYTES + " bytes.");
    }
    return headers;
  }

  /** aws-chunked describes the request, not the object. */
  private static String withoutChunking(String encodings) {
    return Splitter.on(',')
        .splitToStream(encodings)
        .filter(encoding -> !encoding.strip().equals("aws-chunked"))
        .collect(Collectors.joining(","))
        .strip();
  }

  private static int bytes(Map<String, String> headers, int extraPerHeader) {
    return headers.entrySet().stream()
        .mapToInt(header -> header.getKey().length() + header.getValue().length() + extraPerHeader)
        .sum();
  }
}
