package io.walrus.metadata.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.rpc.RpcRequests;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;
import java.util.logging.Filter;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class RaftMessagesTest {

    /** The fields come from JRaft's descriptors, so this also notices those of a new version. */
    @Test
    void everySingularEmbeddedMessageIsRefusedIfItIsRepeated() {
        List<FieldDescriptor> embedded =
                RpcRequests.getDescriptor().getMessageTypes().stream()
                        .flatMap(type -> type.getFields().stream())
                        .filter(RaftMessagesTest::isEmbedded)
                        .toList();
        assertThat(embedded)
                .as("nested messages, which are not checked")
                .flatMap(field -> field.getMessageType().getFields())
                .noneMatch(RaftMessagesTest::isEmbedded);
        assertThat(embedded)
                .filteredOn(field -> !field.isRepeated())
                .isNotEmpty()
                .allSatisfy(RaftMessagesTest::assertRefusedTwice);
    }

    @Test
    void warningsAboutTheApplicationsOwnTypesAreKept() {
        assertThat(RpcFactoryHelper.rpcFactory()).isNotNull();
        Filter filter = Logger.getLogger("com.google.protobuf.GeneratedMessage").getFilter();

        assertThat(filter.isLoggable(warning("com.example.Order"))).isTrue();
        assertThat(filter.isLoggable(warning(RpcRequests.PingRequest.class.getName()))).isFalse();
    }

    private static void assertRefusedTwice(FieldDescriptor field) {
        var twice =
                UnknownFieldSet.Field.newBuilder()
                        .addLengthDelimited(ByteString.EMPTY)
                        .addLengthDelimited(ByteString.EMPTY)
                        .build();
        byte[] body =
                UnknownFieldSet.newBuilder()
                        .addField(field.getNumber(), twice)
                        .build()
                        .toByteArray();
        String name = RpcRequests.class.getName() + "$" + field.getContainingType().getName();

        assertThatThrownBy(() -> RaftMessages.parse(name, body))
                .hasMessageContaining("at most once");
    }

    private static boolean isEmbedded(FieldDescriptor field) {
        return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
    }

    private static LogRecord warning(String type) {
        return new LogRecord(Level.WARNING, "Vulnerable protobuf generated type in use: " + type);
    }
}
