package io.walrus.node.adapter.kafka.admin;

import io.walrus.node.adapter.kafka.group.GroupConfigs;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** The value of one config of a topic, a broker or a group, and where it comes from. */
record ConfigValue(
        String name, String value, ConfigSource source, ConfigDef.Type type, String documentation) {

    static ConfigValue ofGroup(GroupConfigs.Value config) {
        return new ConfigValue(
                config.key().name,
                config.value(),
                config.isSet() ? ConfigSource.GROUP_CONFIG : ConfigSource.DEFAULT_CONFIG,
                config.key().type,
                config.key().documentation);
    }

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
