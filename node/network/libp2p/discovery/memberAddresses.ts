/** Keeps where each member can be reached, across restarts and without expiry. */
import type { Peer, PeerStore } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { PeerRecord, RecordEnvelope } from "@libp2p/peer-record";
import type { Datastore } from "interface-datastore";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { isRelayed } from "../wire/circuits.ts";
import { workingAddressKey } from "./peerRecords.ts";

/** What the address book holds about a peer, as multiaddrs. */
interface Remembered {
	/** The last address at which this node reached it directly. Behind a forwarded port, no peer announces that one. */
	readonly working: readonly string[];
	/** Those that it last announced, and then those that others reported. */
	readonly announced: readonly string[];
}

export class MemberAddresses {
	readonly #peerStore: PeerStore;
	readonly #records: Datastore;

	/** @param records the datastore under `peerStore`, which writes only members' records to disk */
	constructor(peerStore: PeerStore, records: Datastore) {
		this.#peerStore = peerStore;
		this.#records = records;
	}

	/** Stores a linked peer's addresses. @param working the address at which this node dialed it, if it did */
	async keep(peer: PeerId, working: string | undefined): Promise<void> {
		// This write also moves a former candidate's record to disk. Connection pruning spares tagged peers, and
		// KEEP_ALIVE would enable libp2p's own reconnection.
		const writes: Promise<unknown>[] = [
			this.#peerStore.merge(peerIdFromString(peer), { tags: { "althing-member": { value: 100 } } }),
		];
		// A stored relay would be preferred to a direct address for good.
		if (working !== undefined && !isRelayed(working))
			writes.push(Promise.resolve(this.#records.put(workingAddressKey(peer), Buffer.from(working))));
		await Promise.all(writes);
	}

	/** Returns no address for a peer that is unknown, or whose record cannot be read. */
	async read(peer: PeerId): Promise<Remembered> {
		const [working, record] = await Promise.allSettled([
			this.#records.get(workingAddressKey(peer)),
			this.#peerStore.get(peerIdFromString(peer)).then(announcedIn),
		]);
		return {
			working: working.status === "fulfilled" ? [Buffer.from(working.value).toString()] : [],
			announced: record.status === "fulfilled" ? record.value : [],
		};
	}
}

function announcedIn({ addresses, peerRecordEnvelope }: Peer): string[] {
	// Builds that let addresses expire removed them from the list, but left the peer's signed record.
	const payload = peerRecordEnvelope && RecordEnvelope.createFromProtobuf(peerRecordEnvelope).payload;
	const signed = payload ? PeerRecord.createFromProtobuf(payload).multiaddrs : [];
	return [...new Set([...signed, ...addresses.map(({ multiaddr }) => multiaddr)].map(String))];
}
