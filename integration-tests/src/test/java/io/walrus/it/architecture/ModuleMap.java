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
            cli.output              : cli client protocol
            cli.input               : cli.output protocol text
            cli.connection          : cli cli.input cli.output client protocol text
            cli.command             : cli cli.connection cli.input cli.output client protocol text
            cli.backup              : cli cli.command cli.connection cli.input cli.output client protocol text
            cli.cursor              : cli.command cli.connection cli.output client protocol
            cli.group               : cli.command cli.connection cli.input cli.output client protocol
            cli.retention           : cli cli.command cli.connection cli.input cli.output client protocol text
            cli.bench               : cli cli.command cli.connection cli.input cli.load cli.output client protocol
            cli.cluster             : cli cli.command cli.connection cli.input cli.output cli.retention client protocol text
            cli.entry               : cli cli.command cli.connection cli.input cli.output cli.retention client protocol
            cli.transfer            : cli cli.command cli.connection cli.input cli.output cli.retention client protocol text
            cli.fastpath            : cli.connection cli.entry cli.output client protocol
            cli.repl                : cli cli.command cli.connection cli.entry cli.input cli.output cli.retention client protocol text
            cli.ClassArchiveTraining : cli.connection cli.fastpath client
            cli.topic               : cli.command cli.connection cli.group cli.input cli.output cli.retention cli.transfer client protocol
            cli.WalrusCommandLine   : cli.backup cli.bench cli.cluster cli.command cli.connection cli.cursor cli.entry cli.fastpath cli.group cli.output cli.repl cli.topic text

            node.observe            : node.cursor node.task text node.group node.storage metadata metadata.raft wal node.commit protocol node.peer node.coordinator client node.plane node.retention node.segment node.read node.wiring.data
            node.console            : node.access node.task node.observe protocol metadata node.plane node.segment node.storage
            node.options            : metadata text wal
            node.access             : protocol text
            node.task               : protocol wal.time
            node.tls                : text
            node.storage            : node.task wal metadata metadata.lease protocol
            node.peer               : node.task text protocol client metadata metadata.raft.transport
            node.wait               : node.task node.peer metadata protocol
            node.append             : node.wait node.task node.storage node.peer metadata metadata.lease protocol node.segment node.cursor node.upgrade node.read
            node.upgrade            : node.task node.segment metadata protocol
            node.segment            : node.task node.storage metadata metadata.lease wal protocol
            node.replica            : node.task node.segment node.storage node.peer metadata metadata.lease wal protocol
            node.read               : node.segment node.storage node.peer metadata metadata.lease protocol
            node.cursor             : node.task node.replica node.segment node.storage node.peer metadata metadata.lease protocol node.upgrade node.read
            node.coordinator        : metadata metadata.lease node.append node.segment node.storage node.task protocol node.read
            node.group              : node.task node.cursor node.append node.segment node.storage metadata client protocol node.coordinator node.read
            node.retention          : node.task node.segment node.storage node.peer metadata metadata.lease protocol
            node.topic              : metadata node.replica node.segment node.storage node.task node.upgrade protocol
            node.plane              : client metadata node.append node.commit node.cursor node.group node.segment node.storage node.topic protocol node.read node.task
            node.backup             : node.task node.read node.cursor node.replica node.segment node.storage node.peer node.upgrade metadata metadata.lease protocol
            node.maintenance        : metadata node.append node.coordinator node.cursor node.group node.peer node.plane node.replica node.retention node.routing node.segment node.storage node.task node.wait
            node.verb               : client metadata metadata.lease node.backup node.commit node.cursor node.group node.maintenance node.peer node.plane node.read node.replica node.retention node.routing node.segment node.storage node.task node.topic node.upgrade node.wait protocol
            node.wiring.data        : metadata metadata.lease node.append node.commit node.coordinator node.cursor node.group node.maintenance node.peer node.plane node.read node.replica node.retention node.routing node.segment node.storage node.task node.topic node.verb node.wait protocol
            node.routing            : node.task node.group node.retention node.replica node.append node.cursor node.segment node.storage node.peer metadata metadata.lease wal protocol node.commit node.wait node.upgrade node.coordinator client node.plane node.topic node.read node.backup
            node.protocol           : node.task node.access node.append node.storage node.observe node.peer metadata protocol client node.membership node.plane node.segment node.verb
            node.commit             : metadata node.segment protocol node.upgrade node.coordinator node.storage node.read
            node.kafka              : metadata node.access node.kafka.admin node.kafka.api node.kafka.data node.kafka.group node.observe node.protocol node.spi node.task text metadata.lease node.storage node.wiring.data
            node.kafka.admin        : metadata metadata.raft node.retention node.storage node.kafka.api node.segment node.spi protocol node.protocol node.task node.kafka.group node.upgrade client node.plane node.topic node.wiring.data
            node.kafka.api          : metadata metadata.raft metadata.lease node.spi node.storage node.task protocol node.plane node.wiring.data
            node.kafka.data         : node.wait metadata node.append node.cursor node.kafka.api node.segment node.storage node.task protocol node.protocol node.spi client node.plane node.read node.wiring.data
            node.kafka.group        : metadata node.commit node.kafka.api node.segment node.task protocol node.spi node.coordinator node.plane node.storage node.topic node.wiring.data
            node.spi                : metadata metadata.raft metadata.lease node.access node.observe node.protocol node.storage node.task node.wiring.data
            node.demo               : client cli protocol
            node.doctor             : node.observe text wal
            node.logging            : node.task
            node.directory          : metadata metadata.codec metadata.raft metadata.raft.storage wal.format
            node                    : metadata metadata.raft metadata.raft.classpath node.logging node.options wal
            node.membership         : metadata metadata.lease metadata.raft protocol node.upgrade node.segment node.verb node.wiring.data
            node.security           : node node.access node.observe node.tls text
            node.wiring             : metadata metadata.lease metadata.raft metadata.raft.classpath node node.access node.commit node.console node.directory node.group node.membership node.observe node.options node.peer node.protocol node.replica node.retention node.routing node.security node.spi node.storage node.task protocol text wal node.upgrade node.plane node.segment node.maintenance node.verb node.wiring.data
            node.WalrusNode         : client metadata metadata.raft metadata.raft.classpath node.observe node.protocol node.storage node.task node.wiring wal
            node.LocalCluster       : node.wiring
            node.NodeMeters         : node.observe node.wiring
            node.command            : node node.task node.directory node.options node.logging node.access node.storage node.observe node.demo node.doctor metadata metadata.codec metadata.raft wal wal.tool cli protocol text
            node.NodeMain           : cli node.command node.logging node.wiring
            node.junit              : node client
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
