package io.walrus.metadata.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.Compacted.Part;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The stored form of a {@link Compacted}. A segment that was only merged can have thousands of
 * parts, so it stores just the number of the first, and the distance of each start from the
 * previous one.
 */
final class CompactedForm {
    private record Cleaned(long generation, long records, long tombstones, List<Part> parts) {
        Cleaned {
            parts = List.copyOf(parts);
        }
    }

    private record Merged(
            long generation, long records, long tombstones, int firstPart, List<Long> distances) {
        Merged {
            distances = List.copyOf(distances);
        }
    }

    private CompactedForm() {}

    static SimpleModule module() {
        return new SimpleModule("compacted")
                .addSerializer(Compacted.class, new Writer())
                .addDeserializer(Compacted.class, new Reader());
    }

    private static final class Writer extends JsonSerializer<Compacted> {
        @Override
        public void serialize(Compacted value, JsonGenerator out, SerializerProvider provider)
                throws IOException {
            provider.defaultSerializeValue(
                    value.isMergeOnly()
                            ? merged(value)
                            : new Cleaned(
                                    value.generation(),
                                    value.records(),
                                    value.tombstones(),
                                    value.parts()),
                    out);
        }

        private static Merged merged(Compacted value) {
            var distances = new ArrayList<Long>(value.parts().size());
            long start = 0;
            for (Part part : value.parts()) {
                distances.add(part.start() - start);
                start = part.start();
            }
            return new Merged(
                    value.generation(),
                    value.records(),
                    value.tombstones(),
                    value.parts().get(0).number(),
                    distances);
        }
    }

    private static final class Reader extends JsonDeserializer<Compacted> {
        @Override
        public Compacted deserialize(JsonParser parser, DeserializationContext context)
                throws IOException {
            JsonNode fields = context.readTree(parser);
            if (fields.has("parts")) {
                Cleaned found = context.readTreeAsValue(fields, Cleaned.class);
                return new Compacted(
                        found.generation(), found.records(), found.tombstones(), found.parts());
            }
            Merged found = context.readTreeAsValue(fields, Merged.class);
            var parts = new ArrayList<Part>(found.distances().size());
            long start = 0;
            for (long distance : found.distances()) {
                start += distance;
                parts.add(new Part(found.firstPart() + parts.size(), start));
            }
            return new Compacted(
                    found.generation(), found.records(), found.tombstones(), parts, true);
        }
    }
}
