package io.walrus.it.architecture;

import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The allowed dependencies between packages: one line for each package, and one for a class that is
 * the entry point to packages which import its own.
 */
final class ModuleMap {

    private static final String MAP =
            """
            wal.format              :
            wal.disk                :
            wal.thread              :
            wal.time                :
            wal                     :
            wal.uring               : wal wal.disk wal.thread
            wal.health              : wal wal.disk wal.format
            wal.file                : wal wal.disk wal.format wal.health
            wal.stream              : wal wal.time wal.disk wal.format wal.health wal.thread wal.file
            wal.catalog             : wal wal.disk wal.format wal.health
            wal.commit              : wal wal.disk wal.format wal.health wal.thread wal.file wal.stream
            wal.recovery            : wal wal.disk wal.format wal.health wal.file wal.stream wal.catalog
            wal.engine              : wal wal.disk wal.format wal.health wal.thread wal.file wal.stream wal.catalog wal.commit wal.recovery
            wal.Wal                 : wal wal.disk wal.format wal.thread wal.stream wal.commit wal.health wal.engine wal.uring
            wal.tool                : wal wal.disk wal.format wal.file wal.catalog wal.recovery

            metadata                :
            metadata.lease          : metadata
            metadata.codec          : metadata
            metadata.raft           : metadata
            metadata.raft.classpath :
            metadata.raft.transport : metadata metadata.codec
            metadata.raft.storage   : metadata metadata.codec metadata.raft
            metadata.raft.replication : metadata metadata.codec metadata.raft metadata.raft.storage metadata.raft.transport
            metadata.raft.lease     : metadata metadata.codec metadata.lease metadata.raft metadata.raft.storage metadata.raft.replication metadata.raft.transport
            metadata.raft.membership : metadata metadata.lease metadata.codec metadata.raft metadata.raft.storage metadata.raft.transport metadata.raft.replication metadata.raft.lease
            metadata.raft.lifecycle : metadata metadata.raft.classpath metadata.codec metadata.lease metadata.raft metadata.raft.storage metadata.raft.transport metadata.raft.replication metadata.raft.lease metadata.raft.membership
            metadata.raft.RaftMetadata : metadata metadata.raft.classpath metadata.lease metadata.raft metadata.raft.storage metadata.raft.transport metadata.raft.replication metadata.raft.lease metadata.raft.membership metadata.raft.lifecycle
            metadata.raft.PortRpcFactory : metadata.raft.transport

            text                    :
            protocol                :
            client                  : protocol text
            client.bus              : client protocol
            client.micrometer       : client protocol
            cli                     :
            cli.load                : client protocol
            cli.output              : cli client protocol text
            cli.input               : cli.output protocol text
            cli.connection          : cli cli.input cli.output client protocol text
            cli.command             : cli cli.connection cli.input cli.output client protocol text
            cli.backup              : cli cli.command cli.connection cli.input cli.output client protocol text
            cli.cursor              : cli.command cli.connection cli.output client protocol
            cli.group               : cli.command cli.connection cli.input cli.output client protocol
            cli.transaction         : cli cli.command cli.connection cli.output protocol text
            cli.retention           : cli cli.command cli.connection cli.input cli.output client protocol text
            cli.bench               : cli cli.command cli.connection cli.input cli.load cli.output client protocol
            cli.cluster             : cli cli.command cli.connection cli.input cli.output cli.retention client protocol text
            cli.entry               : cli cli.command cli.connection cli.input cli.output cli.retention client protocol
            cli.transfer            : cli cli.command cli.connection cli.input cli.output cli.retention client protocol text
            cli.fastpath            : cli.connection cli.entry cli.output cli.retention client protocol
            cli.repl                : cli cli.command cli.connection cli.entry cli.input cli.output cli.retention client protocol text
            cli.ClassArchiveTraining : cli.connection cli.fastpath client
            cli.topic               : cli cli.command cli.connection cli.group cli.input cli.output cli.retention cli.transfer client protocol text
            cli.WalrusCommandLine   : cli.backup cli.bench cli.cluster cli.command cli.connection cli.cursor cli.entry cli.fastpath cli.group cli.output cli.repl cli.topic cli.transaction cli.transfer text

            node.tls                : text
            node.access             : protocol text
            node.task               : protocol text wal.time
            node.demo               : client protocol
            node.logging            : node.task text
            node.options            : metadata text wal
            node.directory          : metadata metadata.codec metadata.raft metadata.raft.storage wal.format
            node.storage            : metadata metadata.lease node.task protocol wal
            node.peer               : client metadata metadata.raft.transport node.task protocol
            node.segment            : metadata metadata.lease node.storage node.task protocol wal
            node.upgrade            : metadata node.segment node.task protocol
            node.wait               : metadata node.peer node.task protocol
            node                    : metadata metadata.raft metadata.raft.classpath node.logging node.options wal
            node.junit              : client node
            node.read               : metadata metadata.lease node.peer node.segment node.storage node.task protocol
            node.replica            : metadata metadata.lease node.peer node.segment node.storage node.task protocol wal
            node.retention          : metadata metadata.lease node.peer node.read node.segment node.storage node.task protocol
            node.compaction         : metadata metadata.lease node.read node.replica node.retention node.segment node.storage node.task protocol
            node.topic              : metadata node.replica node.retention node.segment node.storage node.task node.upgrade protocol text
            node.participant        : metadata node.segment node.storage node.task protocol
            node.append             : metadata metadata.lease node.participant node.peer node.read node.segment node.storage node.task node.upgrade node.wait protocol
            node.cursor             : metadata node.coordinator node.plane node.read node.replica node.routing node.segment node.storage node.task node.topic node.upgrade protocol
            node.backup             : metadata metadata.lease node.append node.cursor node.peer node.read node.replica node.segment node.storage node.task node.upgrade protocol
            node.coordinator        : metadata metadata.lease node.append node.read node.segment node.storage node.task node.topic protocol
            node.commit             : metadata node.coordinator node.participant node.segment node.storage node.upgrade protocol
            node.group              : client metadata node.append node.coordinator node.participant node.read node.segment node.storage node.task node.topic protocol
            node.plane              : client metadata node.append node.commit node.group node.read node.segment node.storage node.task node.topic protocol
            node.routing            : client metadata metadata.lease node.append node.commit node.group node.peer node.plane node.read node.segment node.storage node.task node.topic node.wait protocol
            node.transaction        : client metadata node.coordinator node.participant node.plane node.routing node.segment node.storage node.task node.topic protocol
            node.maintenance        : metadata node.append node.compaction node.coordinator node.cursor node.group node.participant node.peer node.plane node.replica node.retention node.routing node.segment node.storage node.task node.wait
            node.verb               : client metadata metadata.lease node.append node.backup node.commit node.cursor node.group node.maintenance node.participant node.peer node.plane node.read node.replica node.retention node.routing node.segment node.storage node.task node.topic node.transaction node.upgrade node.wait protocol
            node.wiring.data        : metadata metadata.lease node.append node.backup node.commit node.compaction node.coordinator node.cursor node.group node.maintenance node.participant node.peer node.plane node.read node.replica node.retention node.routing node.segment node.storage node.task node.topic node.transaction node.verb node.wait protocol
            node.membership         : metadata metadata.lease metadata.raft node.segment node.upgrade node.verb node.wiring.data protocol
            node.observe            : client metadata metadata.raft node.commit node.compaction node.coordinator node.group node.participant node.peer node.plane node.read node.retention node.segment node.storage node.task node.transaction node.wiring.data protocol text wal
            node.doctor             : node.observe node.storage text wal
            node.console            : metadata node.access node.observe node.participant node.plane node.segment node.storage node.task protocol
            node.protocol           : client metadata node.access node.append node.membership node.observe node.peer node.plane node.segment node.storage node.task node.verb protocol
            node.spi                : metadata metadata.lease metadata.raft node.access node.observe node.protocol node.storage node.task node.wiring.data
            node.kafka.api          : metadata metadata.lease metadata.raft node.plane node.spi node.storage node.task node.transaction node.wiring.data protocol
            node.kafka.data         : client metadata node.append node.kafka.api node.participant node.plane node.read node.segment node.spi node.storage node.task node.transaction node.wait node.wiring.data protocol
            node.kafka.group        : metadata node.commit node.coordinator node.kafka.api node.plane node.segment node.spi node.storage node.task node.topic node.transaction node.wait node.wiring.data protocol
            node.kafka.transaction  : metadata node.kafka.api node.kafka.group node.segment node.storage node.task node.transaction protocol
            node.kafka.admin        : client metadata metadata.raft node.kafka.api node.kafka.group node.plane node.protocol node.retention node.segment node.spi node.storage node.task node.topic node.upgrade node.wiring.data protocol
            node.security           : node node.access node.observe node.tls text
            node.kafka              : metadata metadata.lease node.access node.kafka.admin node.kafka.api node.kafka.data node.kafka.group node.kafka.transaction node.observe node.protocol node.spi node.storage node.task node.wiring.data text
            node.command            : cli metadata metadata.codec metadata.raft node node.access node.demo node.directory node.doctor node.logging node.observe node.options node.spi node.storage node.task protocol text wal wal.tool
            node.wiring             : metadata metadata.lease metadata.raft metadata.raft.classpath node node.access node.commit node.compaction node.console node.directory node.group node.maintenance node.membership node.observe node.options node.peer node.plane node.protocol node.replica node.retention node.routing node.security node.segment node.spi node.storage node.task node.transaction node.upgrade node.verb node.wiring.data protocol text wal
            node.LocalCluster       : node.wiring
            node.NodeMeters         : node.observe node.wiring
            node.WalrusNode         : client metadata metadata.raft metadata.raft.classpath node.observe node.protocol node.storage node.task node.wiring wal
            node.NodeMain           : cli node.command node.logging node.wiring
            """;

    private ModuleMap() {}

    static Map<String, Set<String>> dependencies() {
        var dependencies = new TreeMap<String, Set<String>>();
        MAP.lines()
                .filter(line -> !line.isBlank())
                .forEach(
                        line -> {
                            String[] columns = line.split(":", 2);
                            var allowed = new TreeSet<String>();
                            Arrays.stream(columns[1].trim().split("\\s+"))
                                    .filter(name -> !name.isEmpty())
                                    .forEach(name -> allowed.add("io.walrus." + name));
                            dependencies.put("io.walrus." + columns[0].trim(), allowed);
                        });
        return dependencies;
    }
}
