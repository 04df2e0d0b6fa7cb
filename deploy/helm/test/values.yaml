# What the machine of .ci/kubernetes-check forces. Everything else keeps the chart's default.

# There is one node.
antiAffinity: preferred
# Its two cores cannot grant the default requests of seven servers.
chunkserver: {resources: {requests: {cpu: 100m}}}
# Nor can they run the optimizing compilers of a dozen JVMs.
javaOptions: -XX:TieredStopAtLevel=1
