package io.walrus.node.task;

import java.util.ArrayList;

/** Lets a test drive a part without {@link Maintenance}. */
public final class PartTickers {

    private PartTickers() {}

    /** Returns the first ticker that a part registers. */
    public static Ticker tickerOf(MaintainedPart part) {
        var tickers = new ArrayList<Ticker>();
        part.addTickers((period, ticker) -> tickers.add(ticker));
        return tickers.get(0);
    }
}
