module shop {
    requires io.walrus.client;
    requires com.fasterxml.jackson.databind;

    opens shop;
}
