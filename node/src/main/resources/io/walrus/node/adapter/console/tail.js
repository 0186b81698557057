// Follows all partitions of a topic. Each round fetches their ends, and reads only those that have grown.
import {api} from './router.js';

const PARTITIONS_PER_READ = 64;

export class TopicTail {
  constructor(topic, search) {
    Object.assign(this, {topic, search});
  }

  /** Resolves to the entries since the last round, newest first, and the ranges of offsets that were skipped. */
  async next() {
    const {topic, search} = this;
    const page = await api('cluster/ends', {topic});
    if (page.topicId !== this.topicId) return this.start(page);
    // A partition that was added is followed from its beginning.
    while (this.offsets.size < page.ends.length) this.offsets.set(this.offsets.size, 0);
    const grown = [...this.offsets].filter(([partition, offset]) => page.ends[partition] > offset).slice(0, PARTITIONS_PER_READ);
    const entries = [];
    const gaps = [];
    if (grown.length === 0) return {...page, entries, gaps};
    const read = await api('cluster/tail', {topic, search, since: grown.map(pair => pair.join('-')).join('_')});
    for (const [partition, offset] of grown) {
      const {from, to, start, entries: found} = read.partitions[partition];
      const hasAdvanced = to > offset && (from < to || start === to);
      // Inserting it again gives the other partitions their turn first.
      this.offsets.delete(partition);
      this.offsets.set(partition, hasAdvanced ? to : offset);
      if (hasAdvanced && from > offset) gaps.push({partition, from: offset, to: from});
      entries.push(...found.map(entry => ({...entry, partition})));
    }
    return {...page, ...(read.problemCount > 0 && read), entries: entries.sort((a, b) => b.appendedMillis - a.appendedMillis), gaps};
  }

  async start(page) {
    const newest = await api('cluster/search', {topic: this.topic, search: this.search});
    this.topicId = page.topicId;
    this.offsets = new Map(page.ends.entries());
    // The next round brings the entries that arrived between the two requests.
    return {...page, entries: newest.entries.filter(entry => entry.topicOffset < page.ends[entry.partition]), gaps: []};
  }
}
