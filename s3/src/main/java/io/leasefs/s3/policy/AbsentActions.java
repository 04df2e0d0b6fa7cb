package io.leasefs.s3.policy;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.leasefs.s3.protocol.Wildcards;
import java.util.regex.Pattern;

/**
 * Amazon's and MinIO's actions that no bucket policy decides here. They are listed so that a
 * misspelt denial is still refused.
 */
final class AbsentActions {
  private static final String NAMES =
      """
      CreateJob DeleteBucketWebsite DeleteJobTagging DescribeJob ForceDeleteBucket
      GetAccountPublicAccessBlock GetBucketAbac GetDataAccess GetJobTagging GetObjectTorrent
      GetObjectVersionForReplication GetObjectVersionTorrent InitiateReplication
      ListAllMyBuckets ListJobs ListTagsForResource ListenNotification
      ObjectOwnerOverrideToBucketOwner PauseReplication PutAccelerateConfiguration
      PutAccountPublicAccessBlock PutAnalyticsConfiguration PutBucketAbac PutBucketLogging
      PutBucketRequestPayment PutBucketWebsite
      PutIntelligentTieringConfiguration PutInventoryConfiguration PutJobTagging
      PutMetricsConfiguration PutObjectFanOut PutObjectVersionAcl PutReplicationConfiguration
      ReplicateDelete ReplicateObject ReplicateTags ResetBucketReplicationState RestoreObject
      TagResource UntagResource UpdateJobPriority UpdateJobStatus UpdateObjectEncryption\
      """;

  /** Features with many actions each. */
  private static final Pattern FAMILIES =
      Pattern.compile("s3:[a-z*?]*(accessgrant|accesspoint|bucketmetadata|storagelens)[a-z*?]*");

  private AbsentActions() {}

  static boolean include(String pattern) {
    String lower = Ascii.toLowerCase(pattern);
    return FAMILIES.matcher(lower).matches()
        || Splitter.on(CharMatcher.whitespace())
            .splitToStream(Ascii.toLowerCase(NAMES))
            .anyMatch(name -> Wildcards.matches(lower, "s3:" + name));
  }
}
