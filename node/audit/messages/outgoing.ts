/**
 * Records the messages sent to one member in the audit log, and answers that member's reconciliation
 * requests.
 */
import { hashOf, rememberedHash } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	type Answer,
	digestOf,
	MAX_UNDER_WAY,
	messageHash,
	messagesIn,
	type Question,
} from "#protocols/audit/reconciliation/messages.ts";
import { Sender } from "#protocols/audit/reconciliation/sender.ts";
import { encodeEntry } from "#src/audit/entry.ts";
import { inclusionProof } from "#src/audit/tree/proofs.ts";
import { roundedCount } from "#src/data/roundedCount.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { MAX_INLINE_BYTES } from "../../network/libp2p/wire/frames.ts";
import type { Packet } from "../../network/port.ts";

interface Message {
	readonly job: string;
	readonly sizeBytes: number;
	/** Returns undefined while no part of the message can have left the node. */
	readonly hash: () => string | undefined;
	isCounted: boolean;
}

const NO_PAYLOAD = new Uint8Array();

export function packetHash(channel: string, { body, blob }: Packet): string {
	return messageHash(channel, body, blob?.length ? hashOf(blob) : NO_PAYLOAD);
}

/** The network hashes a large payload in slices before offering it, and caches that hash. */
function hashWhenKnown(channel: string, packet: Packet): Message["hash"] {
	const { body, blob } = packet;
	if (blob === undefined || blob.length <= MAX_INLINE_BYTES) {
		const hash = packetHash(channel, packet);
		return () => hash;
	}
	return () => {
		const payloadHash = rememberedHash(blob);
		return payloadHash && messageHash(channel, body, payloadHash);
	};
}

export class Outgoing {
	readonly #peer: PeerId;
	readonly #log: AuditLog;
	readonly #sender = new Sender(randomBytes);
	readonly #underWay = new Set<Message>();
	#entering: Promise<void> = Promise.resolve();

	constructor(peer: PeerId, log: AuditLog) {
		this.#peer = peer;
		this.#log = log;
	}

	/** @param channel `protocol/job` @param send hands the packet to the network */
	async send(channel: string, packet: Packet, send: () => Promise<void>): Promise<void> {
		const message = {
			job: jobOf(channel),
			sizeBytes: packet.body.length + (packet.blob?.length ?? 0),
			hash: hashWhenKnown(channel, packet),
			isCounted: false,
		};
		this.#underWay.add(message);
		try {
			await send();
			this.#count(message, "delivered");
		} finally {
			this.#count(message, "uncertain");
			this.#underWay.delete(message);
		}
	}

	/** Resolves when all messages passed to the network so far are in the log. */
	enter(): Promise<void> {
		for (const message of this.#underWay) this.#count(message, "uncertain");
		const writes = this.#sender.close().map(async (batch) => {
			const facts = {
				peer: this.#peer,
				messages: messagesIn(batch),
				bytesAtMost: roundedCount(batch.sizeBytes),
				digest: digestOf(batch),
			};
			const entry = await this.#log.append({ type: "messages.sent", job: batch.job, facts });
			this.#sender.entered(batch, encodeEntry(entry));
		});
		this.#entering = Promise.all([this.#entering, ...writes]).then(() => undefined);
		return this.#entering;
	}

	/** Answers a reconciliation request. Rejects if it asks for proofs that this log cannot provide. */
	async answer({ cursor, prove }: Question): Promise<Answer> {
		this.#sender.acknowledged(cursor);
		const underWay = [...this.#underWay].slice(0, MAX_UNDER_WAY).flatMap(({ hash }) => hash() ?? []);
		await this.enter();
		const proofs = await Array.fromAsync(prove.indices, async (index) =>
			Buffer.concat(await inclusionProof(this.#log, index, prove.size)),
		);
		return { ...this.#sender.statements(), underWay, proofs };
	}

	#count(message: Message, fate: "delivered" | "uncertain"): void {
		const hash = message.isCounted ? undefined : message.hash();
		if (hash === undefined) return;
		message.isCounted = true;
		this.#sender.sent(message.job, hash, message.sizeBytes, fate);
	}
}

/** @param channel `protocol/job` */
export function jobOf(channel: string): string {
	return channel.slice(channel.lastIndexOf("/") + 1);
}
