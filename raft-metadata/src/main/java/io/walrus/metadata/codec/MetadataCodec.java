package io.walrus.metadata.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.BaseJsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.Identities;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PendingRestore;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.StoreClaims;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TopicMetadata;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Turns proposals, outcomes and states into bytes and back.
 *
 * <p>Every document says its version; another one is refused. Equal values give equal bytes on
 * every node. Thread-safe.
 */
public final class MetadataCodec {
    /** The version this code writes, and the only one it reads so far. */
    public static final int VERSION = 1;

    /** Separates the documents of a batch. It occurs in no document. */
    private static final byte SEPARATOR = '\n';

    /** Shared, because a mapper spends milliseconds on each type that it has not seen yet. */
    private static final ObjectMapper JSON =
            JsonMapper.builder()
                    .addModule(new Jdk8Module())
                    .addModule(fieldDefaults())
                    .addModule(CompactedForm.module())
                    .addModule(
                            new SimpleModule("topics")
                                    .addDeserializer(TopicMetadata.class, new TopicReader()))
                    .disable(
                            MapperFeature.AUTO_DETECT_GETTERS, MapperFeature.AUTO_DETECT_IS_GETTERS)
                    .visibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
                    .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                    .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
                    .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                    .addMixIn(MetadataCommand.class, TypeNames.Named.class)
                    .addMixIn(Outcome.class, TypeNames.Named.class)
                    .registerSubtypes(TypeNames.of(MetadataCommand.class))
                    .registerSubtypes(TypeNames.of(Outcome.class))
                    .addMixIn(ClusterMetadata.class, TypeNames.OfState.class)
                    .addMixIn(PendingRestore.class, TypeNames.OfRestores.class)
                    .addMixIn(Tiering.class, TypeNames.OfTiering.class)
                    .addMixIn(CompactionState.class, TypeNames.OfPasses.class)
                    .addMixIn(NodeMetadata.class, TypeNames.OfNodes.class)
                    .addMixIn(SegmentMetadata.class, TypeNames.OfSegments.class)
                    .addMixIn(TopicMetadata.class, TypeNames.OfTopics.class)
                    .build();

    public byte[] encodeProposal(Proposal proposal) {
        return encode("proposal", proposal);
    }

    public Proposal decodeProposal(byte[] bytes) {
        return decode("proposal", Proposal.class, bytes);
    }

    /**
     * Encodes a Raft entry or a request. More than one proposal needs {@link FeatureLevel#BATCHES}.
     */
    public byte[] encodeProposals(List<Proposal> proposals) {
        return batchOf(proposals.stream().map(this::encodeProposal).toList());
    }

    public List<Proposal> decodeProposals(byte[] bytes) {
        return documentsOf(bytes).stream().map(this::decodeProposal).toList();
    }

    public byte[] encodeOutcomes(List<Outcome> outcomes) {
        return batchOf(outcomes.stream().map(this::encodeOutcome).toList());
    }

    public List<Outcome> decodeOutcomes(byte[] bytes) {
        return documentsOf(bytes).stream().map(this::decodeOutcome).toList();
    }

    /** Joins encoded documents, one per line. A batch of one is just that document. */
    public static byte[] batchOf(List<byte[]> documents) {
        ByteBuffer batch =
                ByteBuffer.allocate(
                        documents.stream().mapToInt(document -> document.length + 1).sum() - 1);
        for (byte[] document : documents) {
            batch.put(document);
            if (batch.hasRemaining()) {
                batch.put(SEPARATOR);
            }
        }
        return batch.array();
    }

    private static List<byte[]> documentsOf(byte[] batch) {
        List<byte[]> documents = new ArrayList<>();
        int start = 0;
        for (int at = 0; at <= batch.length; at++) {
            if (at == batch.length || batch[at] == SEPARATOR) {
                documents.add(Arrays.copyOfRange(batch, start, at));
                start = at + 1;
            }
        }
        return documents;
    }

    /** Returns the nodes that a Raft entry registers. Other commands are not decoded. */
    public List<NodeMetadata> registrationsIn(byte[] entry) {
        List<NodeMetadata> nodes = new ArrayList<>();
        if (mentionsRegistration(entry)) {
            for (byte[] proposal : documentsOf(entry)) {
                if (mentionsRegistration(proposal)
                        && decodeProposal(proposal).command()
                                instanceof MetadataCommand.RegisterNode register) {
                    nodes.add(register.node());
                }
            }
        }
        return nodes;
    }

    private static boolean mentionsRegistration(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1).contains("\"register-node\"");
    }

    public byte[] encodeOutcome(Outcome outcome) {
        return encode("outcome", outcome);
    }

    public Outcome decodeOutcome(byte[] bytes) {
        return decode("outcome", Outcome.class, bytes);
    }

    public byte[] encodeState(ClusterMetadata state) {
        return encode("state", state);
    }

    public ClusterMetadata decodeState(byte[] bytes) {
        return decode("state", ClusterMetadata.class, bytes);
    }

    /** A plain document of a record type of another package: same rules, same versions. */
    public byte[] encode(String name, Object value) {
        try (var bytes = new ByteArrayBuilder()) {
            write(name, value, bytes);
            return bytes.toByteArray();
        }
    }

    private static void write(String name, Object value, OutputStream out) {
        try (JsonGenerator document = JSON.createGenerator(out)) {
            document.writeStartObject();
            document.writeNumberField("v", VERSION);
            document.writeFieldName(name);
            JSON.writeValue(document, value);
            document.writeEndObject();
        } catch (IOException e) {
            throw new MetadataFormatException("cannot write " + name + ": " + e.getMessage(), e);
        }
    }

    /**
     * Reads what {@link #encode(String, Object)} wrote; anything else is refused with what was
     * expected and found.
     */
    public <T> T decode(String name, Class<T> type, byte[] bytes) {
        try (JsonParser parser = JSON.createParser(bytes)) {
            checkVersion(name, parser);
            if (!name.equals(parser.nextFieldName())
                    || parser.nextToken() == JsonToken.VALUE_NULL) {
                throw otherFields(name);
            }
            T value =
                    type == ClusterMetadata.class
                            ? type.cast(readState(parser))
                            : JSON.readValue(parser, type);
            if (parser.nextToken() != JsonToken.END_OBJECT || parser.nextToken() != null) {
                throw otherFields(name);
            }
            return value;
        } catch (IOException | IllegalArgumentException e) {
            throw new MetadataFormatException("cannot read " + name + ": " + e.getMessage(), e);
        }
    }

    /** Every release writes the version first. */
    private static void checkVersion(String name, JsonParser parser) throws IOException {
        boolean hasVersion =
                parser.nextToken() == JsonToken.START_OBJECT && "v".equals(parser.nextFieldName());
        if (!hasVersion || parser.nextIntValue(0) != VERSION) {
            throw new MetadataFormatException(
                    "expected version %d of %s, found %s; it is damaged or was written by a newer release"
                            .formatted(VERSION, name, hasVersion ? parser.getText() : "none"));
        }
    }

    private static MetadataFormatException otherFields(String name) {
        return new MetadataFormatException("expected a " + name + ", found other fields");
    }

    /** The topics are streamed. The other fields are small, and get their defaults in a tree. */
    private static ClusterMetadata readState(JsonParser parser) throws IOException {
        ObjectNode fields = JSON.createObjectNode();
        SortedMap<String, TopicMetadata> topics = Collections.emptySortedMap();
        for (String field = parser.nextFieldName(); field != null; field = parser.nextFieldName()) {
            parser.nextToken();
            if (field.equals("topics")) {
                topics = new TopicParser(parser, JSON).topics();
                fields.putObject(field);
            } else {
                fields.set(field, JSON.readTree(parser));
                checkLevel(fields.path("featureLevel"));
            }
        }
        fields.putIfAbsent("featureLevel", fields.numberNode(FeatureLevel.FIRST));
        fields.putIfAbsent("draining", fields.arrayNode());
        fields.putIfAbsent("retention", JSON.valueToTree(RetentionRule.EVERYTHING));
        fields.putIfAbsent("kafkaAddresses", fields.objectNode());
        fields.putIfAbsent("traits", fields.objectNode());
        fields.putIfAbsent("listeners", fields.objectNode());
        fields.putIfAbsent("restore", fields.nullNode());
        fields.putIfAbsent("access", JSON.valueToTree(AccessPolicy.NONE));
        fields.putIfAbsent("tiering", fields.nullNode());
        fields.putIfAbsent("identities", JSON.valueToTree(Identities.EMPTY));
        if (fields.get("tiering") instanceof ObjectNode tiering) {
            tiering.putIfAbsent("claims", JSON.valueToTree(StoreClaims.NONE));
            tiering.putIfAbsent("deleting", fields.arrayNode());
        }
        ClusterMetadata rest = JSON.treeToValue(fields, ClusterMetadata.class);
        return new ClusterMetadata(
                rest.clusterId(),
                rest.version(),
                rest.replicationFactor(),
                rest.ackQuorum(),
                rest.lastInitialLeader(),
                rest.epochFloor(),
                rest.nodes(),
                rest.draining(),
                topics,
                rest.proposals(),
                rest.featureLevel(),
                rest.retention(),
                rest.kafkaAddresses(),
                rest.traits(),
                rest.restore(),
                rest.access(),
                rest.listeners(),
                rest.tiering(),
                rest.identities());
    }

    private static void checkLevel(JsonNode level) {
        if (level.asInt() > FeatureLevel.NEWEST) {
            throw new MetadataFormatException(
                    "the cluster uses feature level "
                            + level
                            + ", but this release supports only up to "
                            + FeatureLevel.NEWEST
                            + "; start a newer release");
        }
    }

    /**
     * Reads the partitions of a restore, whose fields have the same defaults as those of topics.
     */
    private static final class TopicReader extends JsonDeserializer<TopicMetadata> {
        @Override
        public TopicMetadata deserialize(JsonParser parser, DeserializationContext context)
                throws IOException {
            return new TopicParser(parser, JSON).topic();
        }
    }

    /** Reads a record that is written without one of its fields while that has its default. */
    private static final class DefaultingReader extends DelegatingDeserializer {
        private static final long serialVersionUID = 1;

        private final String field;
        private final BaseJsonNode value;

        DefaultingReader(JsonDeserializer<?> fields, String field, BaseJsonNode value) {
            super(fields);
            this.field = field;
            this.value = value;
        }

        @Override
        protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> fields) {
            return new DefaultingReader(fields, field, value);
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context)
                throws IOException {
            JsonNode node = context.readTree(parser);
            if (node instanceof ObjectNode fields) {
                fields.putIfAbsent(field, value);
            }
            try (JsonParser completed = node.traverse(parser.getCodec())) {
                completed.nextToken();
                return super.deserialize(completed, context);
            }
        }
    }

    private static SimpleModule fieldDefaults() {
        return new SimpleModule()
                .setDeserializerModifier(
                        new BeanDeserializerModifier() {
                            @Override
                            public JsonDeserializer<?> modifyDeserializer(
                                    DeserializationConfig config,
                                    BeanDescription type,
                                    JsonDeserializer<?> fields) {
                                if (type.getBeanClass() == PendingRestore.class) {
                                    return new DefaultingReader(
                                            fields, "reservation", NullNode.getInstance());
                                }
                                if (type.getBeanClass() == CompactionState.class) {
                                    return new DefaultingReader(
                                            fields, "identity", LongNode.valueOf(0));
                                }
                                return type.getBeanClass() == NodeMetadata.class
                                        ? new DefaultingReader(
                                                fields, "raftName", TextNode.valueOf(""))
                                        : withOmittedMaps(type.getBeanClass(), fields);
                            }
                        });
    }

    /** A record that declares that a map is left out while it is empty can be read without it. */
    private static JsonDeserializer<?> withOmittedMaps(Class<?> type, JsonDeserializer<?> fields) {
        if (!type.isRecord()) {
            return fields;
        }
        JsonDeserializer<?> reader = fields;
        for (RecordComponent field : type.getRecordComponents()) {
            JsonInclude rule = field.getAccessor().getAnnotation(JsonInclude.class);
            if (rule != null
                    && rule.value() == JsonInclude.Include.NON_EMPTY
                    && Map.class.isAssignableFrom(field.getType())) {
                reader =
                        new DefaultingReader(
                                reader, field.getName(), JsonNodeFactory.instance.objectNode());
            }
        }
        return reader;
    }

    /**
     * First 8 bytes of the SHA-256 of the state's bytes: equal on two nodes if and only if, in
     * practice, their states are.
     */
    public long hash(ClusterMetadata state) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            write("state", state, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
            return ByteBuffer.wrap(digest.digest()).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not support SHA-256", e);
        }
    }
}
