"""Runs random programs on two mounts and on a local directory, and compares the results.

docs/internals/system-tests.md describes the test. Start reading at execution.py.
"""
