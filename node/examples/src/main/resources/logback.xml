<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%date %level %logger{0}: %message%n</pattern>
    </encoder>
  </appender>
  <logger name="io.walrus.example" level="INFO" />
  <!-- The Raft library is verbose. -->
  <logger name="com.alipay" level="ERROR" />
  <!-- This reports every attempt to reach a node that is down. Walrus has its own warning. -->
  <logger name="com.alipay.sofa.jraft.rpc.impl.AbstractClientService" level="OFF" />
  <!-- These log a stack trace for each connection that arrives just as a Vert.x server stops. -->
  <logger name="io.netty.bootstrap.ServerBootstrap" level="ERROR" />
  <logger name="io.netty.channel.AbstractChannel" level="ERROR" />
  <root level="WARN">
    <appender-ref ref="console" />
  </root>
</configuration>
