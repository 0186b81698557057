import java.util.function.Consumer;
import java.util.function.Function;

/** The same thing in Kafka and in Walrus. */
record Both<T>(T kafka, T walrus) {

    <R> Both<R> map(Function<T, R> function) {
        return new Both<>(function.apply(kafka), function.apply(walrus));
    }

    void forEach(Consumer<T> action) {
        action.accept(kafka);
        action.accept(walrus);
    }

    /**
     * Prints one line of the transcript that reference_check.py judges, and returns Kafka's answer.
     *
     * @param request the kind of request and its situation, by which a difference can be accepted
     */
    String compare(String request, Object details, Function<T, Object> ask) {
        Both<String> answers = map(ask).map(String::valueOf);
        System.out.println(
                String.join("\t", request, details.toString(), answers.kafka, answers.walrus));
        return answers.kafka;
    }
}
