/** A simulated training job with a recipient, and the rules for what its participants send to non-participants. */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { EffectCollector } from "#protocols/effects.ts";
import type { CertifiedResult } from "#protocols/training/certified.ts";
import type { Collector, JobEffects } from "#protocols/training/contract.ts";
import { ResultReceiver, resultHash, type TrainingMessage } from "#protocols/training/index.ts";
import { hashOfState } from "#protocols/training/jobState.ts";
import { STATE_PART_BYTES } from "#protocols/training/stateParts.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { owned, ownedMachine } from "#test/protocols/ownedMachine.ts";
import {
	contributionOf,
	JobSimulation,
	type JobSimulationOptions,
} from "#test/protocols/training/jobSimulation.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { isSame } from "../../harness/changes.ts";
import { answerInParts } from "../shared/stateInParts.ts";

export const RECIPIENT = "recipient";
export const ROUNDS = 2;
const LENGTH = 20;

export class DeliveredJob {
	readonly job: JobSimulation;
	/** The participants whose links to the recipient are down. */
	readonly unreachable = new Set<PeerId>();
	readonly #stateBytes: number;
	/** The certified results that the participants' machines sent, before any cheater changed them. */
	readonly #genuine: CertifiedResult[] = [];
	readonly #leaks: string[] = [];
	readonly #disk = new Map<string, Uint8Array>();
	#receiver: ResultReceiver | undefined;

	/** @param isLarge whether the state has two parts */
	constructor(options: JobSimulationOptions, isLarge: boolean) {
		this.#stateBytes = 4 * LENGTH + (isLarge ? STATE_PART_BYTES : 0);
		const initialState = new Uint8Array(this.#stateBytes);
		this.job = new JobSimulation({
			...options,
			rounds: ROUNDS,
			length: LENGTH,
			configure: (one) => ({ ...one, initialState, recipient: RECIPIENT }),
		});

		const { simulation } = this.job;
		simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			if (this.isInternal(envelope)) return undefined;
			if (from === RECIPIENT) return this.unreachable.has(to) ? [] : undefined;
			this.#watchSender(envelope);
			// The job's simulation answers with a whole state of any size. Parts take its place below.
			const isReplaced = isLarge && message.kind === "state";
			return isReplaced || this.unreachable.has(from) ? [] : undefined;
		});
		if (isLarge) this.#serveInParts();
	}

	get receiver(): ResultReceiver | undefined {
		return this.#receiver;
	}

	/** Whether a message travels between two participants. */
	isInternal({ from, to }: Envelope<TrainingMessage>): boolean {
		return this.job.peers.includes(from) && this.job.peers.includes(to);
	}

	/** Starts or restarts the recipient. @param isBlank whether it ignores its journal */
	startRecipient(isBlank = false): void {
		const { simulation, options, peers } = this.job;
		const { federationId, jobId, rounds, electorate } = options[0]!;
		const isRestart = this.#receiver !== undefined;
		if (isRestart) simulation.crash(RECIPIENT);
		this.#receiver = new ResultReceiver({
			...{ federationId, jobId, rounds },
			generations: [electorate],
			writeAheads: isRestart && !isBlank ? simulation.durable(RECIPIENT) : [],
			blobs: this.#disk,
		});
		simulation.add(RECIPIENT, ownedMachine(RECIPIENT, this.#disk, this.#receiver));
		simulation.at(simulation.nowMs, () => {
			for (const peer of peers) if (!this.unreachable.has(peer)) this.connect(peer);
		});
	}

	connect(peer: PeerId): void {
		this.unreachable.delete(peer);
		if (this.#receiver !== undefined) this.performAtRecipient(this.#receiver.connectivity(peer, true));
	}

	performAtRecipient(effects: JobEffects): void {
		this.job.simulation.perform(RECIPIENT, owned(RECIPIENT, this.#disk, effects));
	}

	/** Computes the final state from the inputs of each round's survivors. */
	computeFinalState(): Uint8Array {
		const words = new Uint32Array(this.#stateBytes / 4);
		for (const { round, survivors } of this.job.results())
			for (const peer of survivors)
				for (const [at, value] of contributionOf(peer, round, LENGTH).entries()) words[at]! += value;
		return new Uint8Array(words.buffer);
	}

	listViolations(): string[] {
		const unproven = this.job.simulation
			.durable(RECIPIENT)
			.map(decodeWriteAhead)
			.filter((one) => one.kind !== "certified" || !this.#genuine.some((sent) => isSame(sent, one.result)));
		return [...this.#leaks, ...unproven.map(() => "the recipient stored a result without its certificate")];
	}

	/** Cheaters run the honest machine too, so the rules hold for every participant at this point. */
	#watchSender({ from, to, message }: Envelope<TrainingMessage>): void {
		const index = this.job.peers.indexOf(from);
		if (message.kind === "certified") this.#genuine.push(message.result);
		if (to !== RECIPIENT) this.#leaks.push(`member ${index} sent ${message.kind} to ${to}`);
		else if (message.kind !== "certified" && !this.#isOfFinalState(index, message))
			this.#leaks.push(`member ${index} sent a ${message.kind} that is not of the certified final state`);
	}

	#isOfFinalState(index: number, message: TrainingMessage): boolean {
		const final = this.job.results().find(({ round }) => round === ROUNDS - 1);
		if (final === undefined || !this.job.job(index).done) return false;

		const hash = resultHash(final);
		if (message.kind === "state_part") return isSame(message.hash, hash);
		const hasContent = message.kind === "state" || message.kind === "state_offer";
		return hasContent && isSame(resultHash(message.content), hash);
	}

	#serveInParts(): void {
		const { simulation, peers } = this.job;
		simulation.onOutput((peer, output) => {
			if (output.kind !== "state_wanted" || peers.includes(output.to)) return;
			const { state } = output;
			const stored = this.job.blobs(peers.indexOf(peer));
			const out: Collector = new EffectCollector();
			answerInParts(
				out,
				output,
				state instanceof Uint8Array ? state : stored.get(toHex(hashOfState(state)))!,
			);
			simulation.perform(peer, { send: out.effects().send });
		});
	}
}
