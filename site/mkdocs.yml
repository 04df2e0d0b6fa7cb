# Builds the manual as a site, in site/target. "Documentation" in CONTRIBUTING.md has the command.
site_name: LeaseFS
docs_dir: ../docs
site_dir: target
strict: true
use_directory_urls: false
hooks: [hooks.py]
plugins: [search]
watch: [../README.md, ../ARCHITECTURE.md, ../CONTRIBUTING.md, ../CHANGELOG.md]

theme:
  name: material
  custom_dir: theme
  font: false # would come from another host
  features: [navigation.tabs, search.highlight]

# The paths start at the root of the repository. Every page in docs must be here.
nav:
  - Start:
      - Overview: README.md
      - Find a task: docs/README.md
      - Tutorial: docs/using/tutorial.md
      - Concepts: docs/using/concepts.md
      - Is it the right choice?: docs/using/choosing.md
  - Use:
      - Copy files: docs/using/copying.md
      - Mount: docs/using/mount.md
      - Databases: docs/using/databases.md
      - S3: docs/using/s3.md
      - S3 keys: docs/using/s3-keys.md
      - Follow changes: docs/using/changes.md
      - Get a file back: docs/using/recover-files.md
      - Back up files with restic: docs/using/backup-files.md
      - Snapshots: docs/using/snapshots.md
      - Versioning and object lock: docs/using/versioning.md
      - Java: docs/using/client-api.md
      - Hadoop and Spark: docs/using/hadoop.md
      - Locks: docs/using/locks.md
  - Operate:
      - Install: docs/operating/install.md
      - Docker: docs/operating/docker.md
      - Kubernetes: docs/operating/kubernetes.md
      - Users and security: docs/operating/security.md
      - Space and quotas: docs/operating/quotas.md
      - Monitoring: docs/operating/monitoring.md
      - Clients: docs/operating/clients.md
      - Servers and disks: docs/operating/servers.md
      - Backup and restore: docs/operating/backup.md
      - Mirror: docs/operating/mirror.md
      - Erasure coding: docs/operating/erasure-coding.md
      - NFS and SMB: docs/operating/exports.md
      - Upgrade: docs/operating/upgrade.md
      - Changelog: CHANGELOG.md
      - Runbooks: docs/operating/runbooks.md
  - Reference:
      - Guarantees: docs/reference/guarantees.md
      - Limits: docs/reference/limits.md
      - Commands: docs/reference/cli.md
      - Settings: docs/reference/configuration.md
      - Files: docs/reference/files.md
      - Trash, history and versions: docs/reference/history.md
      - Following changes: docs/reference/changes.md
      - Mount: docs/reference/mount.md
      - S3: docs/reference/s3.md
      - Java and Hadoop: docs/reference/java.md
      - Deployment: docs/reference/deployment.md
      - Security: docs/reference/security.md
      - Cluster behavior: docs/reference/cluster.md
      - Restores and mirrors: docs/reference/recovery.md
      - Metrics: docs/reference/metrics.md
      - Sizing and tuning: docs/reference/sizing.md
      - Benchmarks: docs/reference/benchmarks.md
      - Terms in logs and code: docs/reference/terms.md
  - Internals:
      - Architecture: ARCHITECTURE.md
      - Protocol: docs/internals/protocol.md
      - Design: docs/internals/design.md
      - Code guide: docs/internals/code.md
      - Formats: docs/internals/formats.md
      - Hand-offs between threads: docs/internals/hand-offs.md
      - The mount and the kernel: docs/internals/mount-requests.md
      - Contributing: CONTRIBUTING.md
      - Testing: docs/internals/testing.md
      - Simulator: docs/internals/simulator.md
      - Tests on real processes: docs/internals/system-tests.md
      - Commands for testing: docs/internals/test-commands.md
