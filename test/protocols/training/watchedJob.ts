/** A simulated job with fast rounds, and a watch on the masks and secrets of its honest members. */
import { toHex } from "#crypto/encoding/cbor.ts";
import {
	decodeFastMessage,
	type FastMessageOf,
	type FastProposal,
} from "#protocols/aggregation/fast/messages.ts";
import { decodeMessage, type SumValue, valueHash } from "#protocols/aggregation/index.ts";
import { seedCommitment } from "#protocols/aggregation/wire/sessionId.ts";
import type { PeerId } from "#protocols/contract.ts";
import type { TrainingMessage, TrainingTask } from "#protocols/training/index.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

/** The messages of a full session that reveal a seed or a share. */
const REVEALING = ["reveal", "shareReply", "edgeReply", "ownEdges"];

export class WatchedJob {
	readonly job: JobSimulation;
	readonly #honest: readonly PeerId[];
	readonly #violations = new Set<string>();
	/** Each use of a mask's key, by member, with its sign. */
	readonly #masks = new Set<string>();
	readonly #inputs = new Map<string, string>();
	readonly #values = new Map<string, SumValue>();
	readonly #proposals = new Map<string, FastProposal>();
	/** By round: the honest members whose self seed is out, or any share of it. */
	readonly #exposed = new Map<number, Set<PeerId>>();
	/** By round: the iteration of each sum that can be unmasked, by the sum's name. */
	readonly #opened = new Map<number, Map<string, number>>();

	constructor(settings: JobSimulationOptions, cheaters: readonly number[] = []) {
		this.job = new JobSimulation({
			fast: true,
			...settings,
			execute: (index, task) => {
				if (!cheaters.includes(index)) this.#executed(index, task);
				return settings.execute?.(index, task);
			},
		});
		const { simulation, peers } = this.job;
		this.#honest = peers.filter((_, index) => !cheaters.includes(index));
		simulation.intercept((envelope) => {
			this.#learn(envelope);
			if (this.#honest.includes(envelope.from)) this.#sent(envelope);
			return undefined;
		});
		// This hook is added when the run begins, so that it sees what the other hooks forge.
		simulation.at(0, () => simulation.intercept((envelope) => void this.#learn(envelope)));
	}

	/** Every broken rule so far, one sentence each. */
	get violations(): string[] {
		const found = [...this.#violations];
		for (const [round, sums] of this.#opened)
			if (sums.size > 1) found.push(`round ${round} opened ${[...sums.keys()].join(" and ")}`);
		for (const peer of this.#honest)
			for (const { content, opened } of this.job.outputs(this.job.peers.indexOf(peer), "round"))
				for (const [name, iteration] of this.#opened.get(content.round) ?? [])
					if (opened !== undefined && opened !== iteration)
						found.push(`${this.#nameOf(peer)} refunds ${name} of round ${content.round}, which was opened`);
		return found;
	}

	#nameOf(peer: PeerId): string {
		return `member ${this.job.peers.indexOf(peer)}`;
	}

	/** A key masks one vector. It may appear once more with the other sign, to take the mask off a masked input. */
	#executed(index: number, asked: TrainingTask): void {
		if (asked.kind !== "aggregate" || asked.task.kind !== "mask") return;
		const { add, subtract, values, offset = 0 } = asked.task;
		const signed = [...add.map((key) => [key, 1] as const), ...subtract.map((key) => [key, -1] as const)];
		for (const [key, sign] of signed) {
			const use = (used: number) => `${index} ${used} ${offset} ${toHex(key)}`;
			if (this.#masks.has(use(sign)) || (values instanceof Uint32Array && this.#masks.has(use(-sign))))
				this.#violations.add(`member ${index} used a mask twice`);
			this.#masks.add(use(sign));
		}
	}

	#learn({ message }: Envelope<TrainingMessage>): void {
		if (message.kind !== "sum") return;
		const inner = message.message;
		const statements = inner.kind === "fast" ? inner.decision : inner.kind === "decision" ? inner : undefined;
		for (const value of statements?.values ?? []) this.#values.set(toHex(valueHash(value)), value);
		const body = inner.kind === "fast" ? decodeFastMessage(inner.body) : undefined;
		if (body?.kind !== "propose") return;
		// A forgery may repeat the hash of the original, which comes first.
		const hash = toHex(body.origin.proposalHash);
		if (!this.#proposals.has(hash)) this.#proposals.set(hash, body.proposal);
	}

	#sent({ from, to, message, blob }: Envelope<TrainingMessage>): void {
		if (message.kind !== "sum") return;
		const { round, message: inner } = message;
		if (inner.kind === "session" && REVEALING.includes(decodeMessage(inner.body).kind))
			this.#open(round, `the full sum of iteration ${inner.iteration}`, inner.iteration);
		if (inner.kind !== "fast") return;
		const body = decodeFastMessage(inner.body);
		if (body.kind === "seeds") this.#revealed(from, round, body);
		if (body.kind !== "input" && body.kind !== "slice") return;
		const what = body.kind === "slice" ? `slice ${body.slice ?? 0}` : body.kind;
		const name = `${this.#nameOf(from)} sent ${this.#nameOf(to)} another fast ${what} in round ${round}`;
		const content = toHex(inner.body) + toHex(blob ?? new Uint8Array());
		if ((this.#inputs.get(name) ?? content) !== content) this.#violations.add(name);
		this.#inputs.set(name, content);
	}

	/** A member's own seed needs its durable FINAL in iteration 0. Any other secret needs the durable decision. */
	#revealed(from: PeerId, round: number, { seeds, shares }: FastMessageOf<"seeds">): void {
		if (seeds.length + shares.length === 0) return;
		const { decided, finalized } = this.#durable(from, round);
		const dealings = (decided ?? finalized)?.dealings ?? [];
		const dealers = seeds.map(({ dealer, seed }) => {
			const bundle = dealings[dealer]?.bundle;
			const commitment = bundle && seedCommitment(bundle.sid, bundle.author, seed);
			return commitment && toHex(commitment) === toHex(bundle.seedCommitment) ? bundle.author : undefined;
		});
		const isAllowed =
			decided === undefined
				? shares.length === 0 && dealers.every((dealer) => dealer === from)
				: !dealers.includes(undefined);
		if (!isAllowed)
			this.#violations.add(`${this.#nameOf(from)} revealed a secret of round ${round} too early`);
		const exposed = this.#exposed.get(round) ?? new Set();
		this.#exposed.set(round, exposed);
		for (const dealer of [...dealers, ...shares.map(({ target }) => target)]) exposed.add(dealer ?? from);
		const hidden = dealings.filter(
			({ bundle: { author } }) => this.#honest.includes(author) && !exposed.has(author),
		);
		if (hidden.length === 0) this.#open(round, "the fast sum", 0);
	}

	/** The fast proposals that a member's journal shows as decided, and as finalized by it in iteration 0. */
	#durable(member: PeerId, round: number): { decided?: FastProposal; finalized?: FastProposal } {
		const found: { decided?: FastProposal; finalized?: FastProposal } = {};
		for (const written of this.job.simulation.durable(member).map(decodeWriteAhead)) {
			if (written.kind !== "sum" || written.round !== round) continue;
			for (const value of written.record.values) this.#values.set(toHex(valueHash(value)), value);
			for (const kept of written.record.kept) {
				const statement = "certificate" in kept ? kept.certificate.statement : kept.statement;
				const sum = statement.kind === "final" ? this.#values.get(toHex(statement.value))?.sum : undefined;
				const proposal = sum && this.#proposals.get(toHex(sum.proposalHash));
				if (proposal === undefined) continue;
				if ("certificate" in kept) found.decided = proposal;
				else if (statement.iteration === 0) found.finalized = proposal;
			}
		}
		return found;
	}

	#open(round: number, name: string, iteration: number): void {
		this.#opened.set(round, (this.#opened.get(round) ?? new Map()).set(name, iteration));
	}
}
