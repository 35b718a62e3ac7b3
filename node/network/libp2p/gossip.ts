/** Signed announcements among members over gossipsub. */
import { createHash } from "node:crypto";
import { type GossipSub, type Message, TopicValidatorResult } from "@libp2p/gossipsub";
import type { Connection } from "@libp2p/interface";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { checkName, type Handlers, tooLarge } from "../channels.ts";
import { type AnnouncementHandler, MAX_ANNOUNCEMENT_BYTES } from "../port.ts";
import { type Conduct, FAULT_POINTS } from "./limits/conduct.ts";
import type { NetworkLog, PeerClass } from "./options.ts";
import type { FederationNames } from "./wire/names.ts";

/** The maximum size of a gossipsub message between two members: 64 full-size announcements. */
export const MAX_GOSSIP_BYTES = 64 * MAX_ANNOUNCEMENT_BYTES;

/**
 * Returns an id that is independent of the relay, so duplicates and replays are dropped. An author can
 * announce the same bytes again, because the sequence number differs.
 */
export function announcementId(message: Message): Uint8Array {
	const hash = createHash("sha256").update(message.topic);
	if (message.type === "signed") hash.update(`|${message.from}|${message.sequenceNumber}|`);
	return hash.update(message.data).digest();
}

/** The gossipsub router members that its public types omit. */
interface Router {
	readonly streamsOutbound: ReadonlyMap<PeerId, unknown>;
	sendRpc(peer: PeerId, rpc: { messages: { data?: Uint8Array }[] }): boolean;
}

/**
 * Limits what gossipsub sends to a member that missed announcements. gossipsub puts them all into one
 * message, and a message over the receiver's limit closes the stream. The member requests the rest again.
 */
function boundAnswers(router: Router): void {
	const send = router.sendRpc.bind(router);
	router.sendRpc = (peer, rpc) => {
		let sizeBytes = 0;
		const messages = rpc.messages.filter(({ data }) => {
			// Allow for the author, topic, signature and key in addition to the data.
			sizeBytes += (data?.length ?? 0) + 512;
			return sizeBytes <= MAX_GOSSIP_BYTES;
		});
		return send(peer, Object.assign(rpc, { messages }));
	};
}

/** Announcements of at most 16 KiB, signed by the member that makes them. */
export class Gossip {
	readonly #pubsub: GossipSub;
	readonly #router: Router;
	readonly #names: FederationNames;
	readonly #handlers: Handlers;
	readonly #log: NetworkLog;
	/** Connections that have carried announcements. */
	readonly #used = new WeakSet<Connection>();

	constructor(deps: {
		self: PeerId;
		pubsub: GossipSub;
		names: FederationNames;
		handlers: Handlers;
		conduct: Conduct;
		log: NetworkLog;
		classify: (peer: PeerId) => PeerClass;
	}) {
		this.#pubsub = deps.pubsub;
		this.#names = deps.names;
		this.#handlers = deps.handlers;
		this.#log = deps.log;
		this.#router = deps.pubsub as unknown as Router;
		boundAnswers(this.#router);
		this.#validate = (relay, message) => {
			if (message.type !== "signed" || message.data.length > MAX_ANNOUNCEMENT_BYTES) {
				deps.conduct.fault(relay, "network.bad_announcement", FAULT_POINTS.minor * 4);
				return TopicValidatorResult.Reject;
			}
			// Check the author rather than the relay, so that members do not forward an expelled member's
			// announcements. Ignore rather than reject, because the relay may be a charter version ahead.
			const author = message.from.toString();
			return deps.classify(author) === "member" ? TopicValidatorResult.Accept : TopicValidatorResult.Ignore;
		};
		deps.pubsub.addEventListener("message", (event) => {
			try {
				this.#deliver(deps.self, event.detail);
			} catch (error) {
				this.#log.warn({ error: String(error) }, "announcement handler failed");
			}
		});
	}

	readonly #validate: (relay: PeerId, message: Message) => TopicValidatorResult;

	async announce(topic: string, body: Uint8Array): Promise<void> {
		checkName(topic);
		if (body.length > MAX_ANNOUNCEMENT_BYTES) {
			throw tooLarge("announcement", body.length, MAX_ANNOUNCEMENT_BYTES);
		}
		await this.#pubsub.publish(this.#names.topic(topic), body);
	}

	subscribe(topic: string, handler: AnnouncementHandler): () => void {
		const remove = this.#handlers.onAnnouncement(topic, handler);
		const name = this.#names.topic(topic);
		this.#pubsub.topicValidators.set(name, (relay, message) => this.#validate(relay.toString(), message));
		this.#pubsub.subscribe(name);
		return () => {
			if (!remove()) return;
			this.#pubsub.unsubscribe(name);
			this.#pubsub.topicValidators.delete(name);
		};
	}

	/**
	 * Whether this connection has stopped carrying announcements. gossipsub opens one stream per connection and
	 * never reopens it.
	 */
	broken(connection: Connection): boolean {
		const open = this.#router.streamsOutbound.has(connection.remotePeer.toString());
		if (open) this.#used.add(connection);
		return !open && this.#used.has(connection);
	}

	#deliver(self: PeerId, message: Message): void {
		if (message.type !== "signed") return;
		const prefix = this.#names.topic("");
		const from = message.from.toString();
		if (from === self || !message.topic.startsWith(prefix)) return;
		for (const handler of this.#handlers.announced(message.topic.slice(prefix.length))) {
			handler(from, message.data);
		}
	}
}
