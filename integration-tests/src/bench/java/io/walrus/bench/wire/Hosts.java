package io.walrus.bench.wire;

import java.io.IOException;
import java.util.List;

/** The network and the disks that a cluster's servers get. */
interface Hosts {
    /** This machine as it is. */
    Hosts LOCAL =
            new Hosts() {
                @Override
                public int advertised(int port) {
                    return port;
                }

                @Override
                public List<String> command(List<String> server) {
                    return server;
                }
            };

    /** Returns the port through which others reach a server that listens on this one. */
    int advertised(int port) throws IOException;

    /** Returns the command line that runs a server on such a host. */
    List<String> command(List<String> server);
}
