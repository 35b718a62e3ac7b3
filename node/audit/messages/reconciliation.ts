/**
 * Message reconciliation: wraps the network that jobs use, and runs protocols/audit/reconciliation with each
 * member.
 */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { isJobId } from "#protocols/agreement/index.ts";
import {
	type Answer,
	decodeAnswer,
	decodeQuestion,
	MAX_HASHES,
	type Question,
} from "#protocols/audit/reconciliation/messages.ts";
import { type Finding, Receiver } from "#protocols/audit/reconciliation/receiver.ts";
import type { TreeHead } from "#src/audit/tree/frontier.ts";
import type { JsonObject } from "../../api/common.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Network, Packet } from "../../network/port.ts";
import { jobOf, Outgoing, packetHash } from "./outgoing.ts";

interface ReconciliationOptions {
	readonly network: Network;
	readonly audit: AuditLog;
	/** The last head of a member's log that this node has witnessed. */
	readonly cosigned: (peer: PeerId) => TreeHead | undefined;
	/** Whether the job exists. Messages of jobs that a member invents are not logged. */
	readonly isJob: (jobId: string) => boolean;
	/** Whether a job is `waiting`, so that its messages are only repetitions. Defaults to never. */
	readonly isStalled?: (jobId: string) => boolean;
	readonly log: Pick<Logger, "debug" | "error">;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
	readonly onError: (error: unknown) => void;
}

interface Member {
	readonly outgoing: Outgoing;
	readonly receiver: Receiver;
	exchange?: Promise<void> | undefined;
	/** The number of requests that the member has made in this interval. */
	questions: number;
	/** The messages in both directions since the last comparison. */
	uncompared: number;
}

const METHOD = "audit/messages";
const INTERVAL_MS = 15_000;
/** A job may wait for days, and each comparison adds entries. After a minute of waiting, they happen once an hour. */
const STALLED_INTERVALS = { first: 4, every: 240 };
/** They happen sooner if this many messages went to or came from one member, because the backlog is limited. */
const MAX_UNCOMPARED = MAX_HASHES / 2;
/** A rate limit, because each answer costs log entries and proofs. */
const QUESTIONS_PER_INTERVAL = 4;
/** How long a stopping node waits for the last answers. */
const LAST_ANSWERS_MS = 500;

export class Reconciliation {
	/** The network to give to jobs. All messages sent and received on it are reconciled. */
	readonly network: Network;
	readonly #options: ReconciliationOptions;
	readonly #members = new Map<PeerId, Member>();
	readonly #stopped = new AbortController();
	readonly #unsubscribe: readonly (() => void)[];
	/** The intervals since the last message of a job that is not stalled. */
	#stalledIntervals = 0;
	/** Whether the latest message was of a stalled job. */
	#isRepeating = false;

	constructor(options: ReconciliationOptions) {
		const { network, onError } = options;
		this.#options = options;
		this.network = {
			self: network.self,
			versions: network.versions,
			send: (to, channel, packet, how) => {
				// A former member keeps its jobs open for reading, and nothing would log their messages.
				if (this.#stopped.signal.aborted)
					return Promise.reject(
						new AlthingError("network.unreachable", "This node has left the network.", { peer: to }),
					);
				return this.#countMessage(to, channel).outgoing.send(channel, packet, () =>
					network.send(to, channel, packet, how),
				);
			},
			onMessage: (prefix, handler) =>
				network.onMessage(prefix, (from, channel, packet) => {
					if (this.#stopped.signal.aborted) return;
					this.#countMessage(from, channel).receiver.received(packetHash(channel, packet));
					return handler(from, channel, packet);
				}),
			allowPayloads: (...args) => network.allowPayloads?.(...args) ?? (() => {}),
			request: (...args) => network.request(...args),
			onRequest: (...args) => network.onRequest(...args),
			announce: (...args) => network.announce(...args),
			onAnnouncement: (...args) => network.onAnnouncement(...args),
			peers: () => network.peers(),
			onPeerChange: (...args) => network.onPeerChange(...args),
		};
		const timer = setInterval(() => this.endInterval().catch(onError), INTERVAL_MS).unref();
		this.#unsubscribe = [
			() => clearInterval(timer),
			network.onRequest(METHOD, (from, { body }) => this.#answer(from, body)),
		];
	}

	/** Compares the messages of an interval, unless only stalled jobs have had any lately. A timer calls it. */
	async endInterval(): Promise<void> {
		if (this.#isRepeating) this.#stalledIntervals++;
		const { first, every } = STALLED_INTERVALS;
		const isDue = this.#stalledIntervals <= first || this.#stalledIntervals % every === 0;
		const members = [...this.#members.values()];
		if (isDue || members.some(({ uncompared }) => uncompared >= MAX_UNCOMPARED)) return this.compare();

		for (const member of members) member.questions = 0;
	}

	/** Queries each member that has unreconciled messages. */
	async compare(): Promise<void> {
		const work = [...this.#members].flatMap(([peer, member]) => {
			// Messages are logged even if the member never asks about them.
			const entering = member.questions === 0 ? member.outgoing.enter() : undefined;
			member.questions = 0;
			member.uncompared = 0;
			return [entering, this.#exchange(peer, member)];
		});
		await Promise.all(work);
	}

	/** Runs a final exchange. Call it after the jobs have stopped and before the network does. */
	async stop(): Promise<void> {
		if (this.#stopped.signal.aborted) return;
		const late = setTimeout(() => this.#stopped.abort(), LAST_ANSWERS_MS);
		try {
			await this.compare();
			for (const { outgoing, receiver } of this.#members.values())
				await Promise.all([outgoing.enter(), this.#enter(receiver.giveUp())]);
		} catch (error) {
			// Shutdown must continue even if the journal has failed.
			this.#options.onError(error);
		}
		clearTimeout(late);
		this.#stopped.abort();
		for (const unsubscribe of this.#unsubscribe) unsubscribe();
	}

	#countMessage(peer: PeerId, channel: string): Member {
		this.#isRepeating = this.#options.isStalled?.(jobOf(channel)) === true;
		if (!this.#isRepeating) this.#stalledIntervals = 0;

		const member = this.#member(peer);
		member.uncompared++;
		return member;
	}

	#member(peer: PeerId): Member {
		const known = this.#members.get(peer);
		if (known !== undefined) return known;
		const { audit, network, onError } = this.#options;
		const member = {
			outgoing: new Outgoing(peer, audit),
			receiver: new Receiver(network.self, peer),
			questions: 0,
			uncompared: 0,
		};
		this.#members.set(peer, member);
		// The first exchange cannot dispute anything, so run it immediately.
		this.#exchange(peer, member)?.catch(onError);
		return member;
	}

	#exchange(peer: PeerId, member: Member): Promise<void> | undefined {
		const { receiver } = member;
		if (member.exchange !== undefined || receiver.isSettled) return member.exchange;
		member.exchange = this.#ask(peer, receiver.ask(this.#options.cosigned(peer)))
			.then((answer) => this.#enter(answer === undefined ? receiver.unanswered() : receiver.answered(answer)))
			.finally(() => {
				member.exchange = undefined;
			});
		return member.exchange;
	}

	async #ask(peer: PeerId, question: Question): Promise<Answer | undefined> {
		const { network, log } = this.#options;
		if (!network.peers().some((state) => state.peer === peer && state.connected)) return undefined;
		try {
			const packet = { body: encodeCanonical(question as never) };
			return decodeAnswer(
				(await network.request(peer, METHOD, packet, { signal: this.#stopped.signal })).body,
			);
		} catch (error) {
			log.debug({ peer, err: error }, "a member did not answer a message reconciliation request");
			return undefined;
		}
	}

	async #answer(peer: PeerId, body: Uint8Array): Promise<Packet> {
		const member = this.#member(peer);
		const question = decodeQuestion(body);
		if (member.questions >= QUESTIONS_PER_INTERVAL)
			throw new AlthingError("network.busy", "too many reconciliation requests; try again later");
		member.questions += 1;
		return { body: encodeCanonical((await member.outgoing.answer(question)) as never) };
	}

	async #enter(findings: readonly Finding[]): Promise<void> {
		const { audit, isJob, log, publish } = this.#options;
		// An ID prefix also finds a job, but the log would treat it as a different job.
		const isKnown = (job = "") => isJobId(job) && isJob(job);
		const kept = findings.filter(({ type, job }) => type !== "messages.received" || isKnown(job));
		await Promise.all(kept.map((finding) => audit.append<Finding["type"]>(finding)));
		for (const { type, facts } of kept) {
			if (type !== "messages.disputed") continue;
			const message = `the audit log of ${facts.peer} omits ${facts.omitted} messages that this node received, and lists ${facts.invented} that it did not receive`;
			log.error(facts, message);
			publish({ type: "audit.disputed", data: { ...facts, message } });
		}
	}
}
