import static org.apache.spark.sql.functions.expr;

import org.apache.spark.sql.SparkSession;

/**
 * Writes the same table to each URI, reads it back and prints an aggregate that covers every byte.
 * SparkIT compiles it, which keeps Spark off the module's class path.
 *
 * <p>Arguments: the number of rows, of just over 1 KiB each, followed by the URIs.
 */
public final class ParquetJob {
  private static final int FILES = 8;

  private ParquetJob() {}

  public static void main(String[] args) {
    SparkSession spark = SparkSession.builder().getOrCreate();
    try {
      for (int i = 1; i < args.length; i++) {
        write(spark, Long.parseLong(args[0]), args[i]);
        printAggregate(spark, args[i]);
      }
    } finally {
      spark.stop();
    }
  }

  private static void write(SparkSession spark, long rows, String uri) {
    spark
        .range(0, rows, 1, FILES)
        .selectExpr(
            "id", "id % 16 as bucket", "repeat(lpad(hex(xxhash64(id)), 16, '0'), 64) as payload")
        .write()
        .option("compression", "none")
        .option("parquet.enable.dictionary", false)
        .option("parquet.block.size", 16 << 20)
        .parquet(uri);
  }

  private static void printAggregate(SparkSession spark, String uri) {
    spark
        .read()
        .parquet(uri)
        .groupBy("bucket")
        .agg(expr("count(*)"), expr("sum(id)"), expr("bit_xor(xxhash64(id, payload))"))
        .collectAsList()
        .forEach(row -> System.out.println(uri + " " + row.mkString(" ")));
  }
}
