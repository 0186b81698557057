package io.walrus.node.kafka.admin;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** The value of one config of a topic or a broker, and where it comes from. */
record ConfigValue(
        String name, String value, ConfigSource source, ConfigDef.Type type, String documentation) {

    DescribeConfigsResourceResult toResult(boolean hasSynonyms, boolean hasDocumentation) {
        var result =
                new DescribeConfigsResourceResult()
                        .setName(name)
                        .setValue(value)
                        .setConfigSource(source.id())
                        .setReadOnly(source == ConfigSource.STATIC_BROKER_CONFIG)
                        .setConfigType(ConfigType.valueOf(type.name()).id())
                        .setDocumentation(hasDocumentation ? documentation : null);
        if (hasSynonyms) {
            result.synonyms()
                    .add(
                            new DescribeConfigsSynonym()
                                    .setName(name)
                                    .setValue(value)
                                    .setSource(source.id()));
        }
        return result;
    }
}
