<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{1} %msg%n</pattern></encoder>
  </appender>
  <logger name="org.apache.ratis.metrics" level="OFF"/>
  <logger name="org.apache.ratis.util.JmxRegister" level="OFF"/>
  <root level="WARN"><appender-ref ref="out"/></root>
</configuration>
