/** The type of the libp2p node that config.ts builds. */
import type { GossipSub } from "@libp2p/gossipsub";
import type { IdentifyPush } from "@libp2p/identify";
import type { KadDHT } from "@libp2p/kad-dht";
import type { Ping } from "@libp2p/ping";
import type { Libp2p } from "libp2p";

export type Node = Libp2p<{
	gate: object;
	identifyPush: IdentifyPush;
	ping: Ping;
	dht: KadDHT;
	pubsub: GossipSub;
}>;
