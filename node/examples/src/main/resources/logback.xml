<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%date %level %logger{0}: %message%n</pattern>
    </encoder>
  </appender>
  <logger name="io.walrus.example" level="INFO" />
  <!-- The Raft library is verbose. -->
  <logger name="com.alipay" level="ERROR" />
  <root level="WARN">
    <appender-ref ref="console" />
  </root>
</configuration>
