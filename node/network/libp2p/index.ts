/**
 * The libp2p implementation of the network interface: TCP or WebSocket, Noise, Yamux, a private DHT, gossip,
 * control streams and payload streams. `../README.md` describes encryption, admission and limits.
 *
 * ```ts
 * const network = await createLibp2pNetwork({ identitySeed, federationId, federationName: "demo",
 *   listen: ["/ip4/0.0.0.0/tcp/4001"], bootstrap: [], membership, log, softwareVersion: "0.1.0",
 *   charterVersion: () => 1 });
 * network.onRequest("model/fetch", async (from, packet) => ({ body: packet.body }));
 * await network.stop();
 * ```
 */
import { MemoryDatastore } from "datastore-core/memory";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { createNode, openProtocols, privateKeyOf } from "./config.ts";
import { openAddressBook } from "./discovery/addressBook.ts";
import { MemberAddresses } from "./discovery/memberAddresses.ts";
import { PeerRecords } from "./discovery/peerRecords.ts";
import { Libp2pNetwork } from "./network.ts";
import { DEFAULT_LIMITS, type NetworkOptions } from "./options.ts";
import { isRelayed, relaysIn } from "./wire/circuits.ts";
import { federationNames } from "./wire/names.ts";

export { requireListenable } from "./discovery/addresses.ts";
export type { Libp2pNetwork } from "./network.ts";
export type {
	Membership,
	NetworkOptions,
	PeerClass,
} from "./options.ts";

/**
 * Starts a node and resolves when it listens; links come up afterwards (`onPeerChange`).
 * Rejects with `network.port_taken`, `network.cannot_listen`, `network.bad_federation`,
 * `network.store_locked` or `network.store_unreadable`.
 */
export async function createLibp2pNetwork(given: NetworkOptions): Promise<Libp2pNetwork> {
	// A listen address behind a relay is another way to name that relay.
	const options: NetworkOptions = {
		...given,
		listen: given.listen.filter((address) => !isRelayed(address)),
		relay: { ...given.relay, use: [...(given.relay?.use ?? []), ...relaysIn(given.listen)] },
	};
	const limits = { ...DEFAULT_LIMITS, ...options.limits };
	const names = federationNames(options.federationId, options.federationName);
	const self = signingKeyFromSeed(options.identitySeed).peer;
	const network = new Libp2pNetwork(options, self, limits, names, openProtocols(names));
	const { dataDirectory, log } = options;
	// libp2p neither opens nor closes the datastore it is given.
	const store = dataDirectory === undefined ? undefined : await openAddressBook(dataDirectory, log);
	const closeStore = async (): Promise<void> => {
		await store?.close();
	};
	const isMember = (peer: string): boolean => peer === self || options.membership.classify(peer) === "member";
	const datastore = new PeerRecords(store ?? new MemoryDatastore(), isMember, names.provider);
	try {
		const node = await createNode(options, {
			privateKey: privateKeyOf(options.identitySeed),
			limits,
			names,
			gate: network.gate,
			relays: network.relays,
			forwarding: network.forwarding,
			failures: network.failures,
			datastore,
		});
		await network.start(node, new MemberAddresses(node.peerStore, datastore), closeStore);
	} catch (error) {
		await closeStore();
		throw error;
	}
	return network;
}
