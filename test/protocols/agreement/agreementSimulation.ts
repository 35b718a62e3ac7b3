/** A federation agreeing on one job, in the simulator. */

import { toHex } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import type { AcceptanceFacts } from "#protocols/agreement/acceptanceFacts.ts";
import {
	type AgreementMessage,
	type AgreementOutput,
	decodeAgreementMessage,
	encodeAgreementMessage,
	JobAgreement,
	type JobAgreementOptions,
	type JobProposal,
	proposalAmong,
	signProposal,
	startHash,
} from "#protocols/agreement/index.ts";
import type { CertifiedStart } from "#protocols/agreement/messages.ts";
import { leadersOf } from "#protocols/agreement/validity.ts";
import { decodeWriteAhead } from "#protocols/agreement/writeAhead.ts";
import type { Machine, PeerId } from "#protocols/contract.ts";
import { contradicts } from "#protocols/decision/statements.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { seededRandomForTests } from "../federation/simulation.ts";

type Answer = "accept" | "refuse" | "silent";

export class AgreementSimulation {
	readonly keys: readonly SigningKey[];
	readonly peers: readonly PeerId[];
	readonly proposal: JobProposal;
	readonly simulation: MachineSimulation<AgreementMessage, never, never, AgreementOutput>;
	readonly agreements = new Map<PeerId, JobAgreement>();
	readonly answers: Answer[];
	readonly #options: Omit<JobAgreementOptions, "self" | "writeAheads">;
	readonly #beaconKey: (index: number) => Uint8Array | undefined;
	readonly #facts: AcceptanceFacts | undefined;
	readonly #expiresMs: (index: number) => number;
	readonly #random: (length: number) => Uint8Array;

	constructor(
		settings: {
			readonly members?: number;
			readonly seed?: number;
			readonly charterHash?: Uint8Array;
			readonly minimumCohort?: number;
			readonly lossProbability?: number;
			readonly absent?: (leader: number) => readonly number[];
			readonly answers?: readonly Answer[];
			readonly joinable?: boolean;
			/** A list holds the members' indices. */
			readonly waitFor?: "all" | "connected" | readonly number[];
			/** When the proposal expires by a member's clock, in simulated time. */
			readonly expiresMs?: (index: number) => number;
			readonly hasLeft?: (index: number) => boolean;
			readonly boundTo?: readonly number[];
			readonly isLarge?: boolean;
			readonly needsAll?: boolean;
			/** What the members state when they accept by policy. */
			readonly facts?: AcceptanceFacts;
			/** The federation's key, as each member knows it. */
			readonly beaconKey?: (index: number) => Uint8Array | undefined;
		} = {},
	) {
		this.#random = seededRandomForTests(String(settings.seed ?? 1));
		const { members = 5, waitFor } = settings;
		this.#expiresMs = settings.expiresMs ?? (() => Number.POSITIVE_INFINITY);
		this.#beaconKey = settings.beaconKey ?? (() => undefined);
		this.#facts = settings.facts;
		this.keys = keysForTests(members);
		this.peers = this.keys.map(({ peer }) => peer);
		this.answers = this.peers.map((_, index) => settings.answers?.[index] ?? "accept");
		this.proposal = signProposal(this.keys[0] as SigningKey, {
			federationId: "cd".repeat(32),
			charterHash: settings.charterHash ?? new Uint8Array(32).fill(1),
			spec: new Uint8Array([1, 2, 3]),
			createdAt: "2026-01-01T00:00:00Z",
			nonce: new Uint8Array(16).fill(settings.seed ?? 1),
		});
		this.#options = {
			proposal: this.proposal,
			electorate: { members: this.peers, corruption: Math.floor(members / 5) },
			minimumCohort: settings.minimumCohort ?? 3,
			gatherMs: 2000,
			leaderTimeoutMs: 3000,
			joinable: settings.joinable ?? true,
			waitFor: typeof waitFor === "object" ? waitFor.map((index) => this.peer(index)) : waitFor,
			hasLeft: (peer) => settings.hasLeft?.(this.peers.indexOf(peer)) ?? false,
			boundTo: () => settings.boundTo?.map((index) => this.peer(index)),
			isLarge: settings.isLarge,
			needsAll: settings.needsAll,
			random: this.#random,
		};
		this.simulation = new MachineSimulation({
			seed: settings.seed ?? 1,
			lossProbability: settings.lossProbability ?? 0,
			encode: encodeAgreementMessage,
			decode: decodeAgreementMessage,
			runTask: () => {
				throw new Error("an agreement has no work");
			},
		});
		this.simulation.onOutput((peer, output) => {
			if (output.kind === "proposed") this.#answer(peer);
		});
		const absent = settings.absent?.(this.leader) ?? [];
		for (const index of this.peers.keys()) {
			this.simulation.add(this.peer(index), this.#machine(index, []));
			if (absent.includes(index)) this.simulation.crash(this.peer(index));
		}
	}

	peer(index: number): PeerId {
		return this.peers[index] as PeerId;
	}

	/** Who may propose the first start first. */
	get leader(): number {
		return this.peers.indexOf(leadersOf(this.proposal, this.peers)[0] as PeerId);
	}

	agreement(index: number): JobAgreement {
		return this.agreements.get(this.peer(index)) as JobAgreement;
	}

	/** @param isBlank whether the member discards its journal */
	restart(index: number, isBlank = false): void {
		const peer = this.peer(index);
		this.simulation.restart(peer, (durable) => this.#machine(index, isBlank ? [] : durable));
		for (const other of this.peers) {
			if (other === peer || !this.simulation.isRunning(other)) continue;
			const agreement = this.agreements.get(other) as JobAgreement;
			this.simulation.at(this.simulation.nowMs + 1, () => {
				if (this.simulation.isRunning(other))
					this.simulation.perform(other, agreement.connectivity(peer, true));
			});
		}
	}

	/** Until everybody that runs knows the start of a generation. */
	run(untilMs = 60_000, until?: (() => boolean) | number): void {
		const isDone = () =>
			this.running.every((index) => (this.started(index)?.generation ?? -1) >= Number(until ?? 0));
		this.simulation.run({ untilMs, until: typeof until === "function" ? until : isDone });
	}

	/** What a person decides at a member that was silent so far. */
	respond(index: number, accept = true, reason = "by a person"): void {
		const { simulation } = this;
		simulation.perform(this.peer(index), this.agreement(index).respond(accept, reason, simulation.nowMs));
	}

	/** The last start, the same for all that run; nobody contradicted itself. @throws Error when it is not so */
	get agreed(): CertifiedStart {
		const starts = this.running.map((index) => this.started(index));
		const [first] = starts;
		if (first === undefined) throw new Error("nothing has started");
		const name = ({ generation, start }: CertifiedStart) => `${generation}/${toHex(startHash(start))}`;
		for (const start of starts)
			if (start === undefined || name(start) !== name(first)) throw new Error("two members differ");
		for (const peer of this.peers) {
			const statements = this.simulation
				.durable(peer)
				.map(decodeWriteAhead)
				.flatMap((promise) =>
					promise.kind === "decision" && "statement" in promise.kept
						? [{ generation: promise.generation, statement: promise.kept.statement }]
						: [],
				);
			for (const [i, one] of statements.entries())
				for (const other of statements.slice(0, i))
					if (one.generation === other.generation && contradicts(one.statement, other.statement))
						throw new Error(`${peer} contradicts itself`);
		}
		return first;
	}

	get running(): number[] {
		return [...this.peers.keys()].filter((index) => this.simulation.isRunning(this.peer(index)));
	}

	started(index: number) {
		return this.agreement(index).started;
	}

	participants(index: number): number[] | undefined {
		return this.started(index)?.start.participants.map(({ response }) => this.peers.indexOf(response.peer));
	}

	outputs(index: number, kind: AgreementOutput["kind"]): AgreementOutput[] {
		return this.simulation.outputs(this.peer(index)).filter((output) => output.kind === kind);
	}

	#answer(peer: PeerId): void {
		const answer = this.answers[this.peers.indexOf(peer)] as Answer;
		if (answer === "silent") return;
		this.simulation.at(this.simulation.nowMs, () => {
			if (!this.simulation.isRunning(peer)) return;
			const agreement = this.agreements.get(peer) as JobAgreement;
			const effects = agreement.respond(
				answer === "accept",
				`by policy: ${answer}`,
				this.simulation.nowMs,
				1000,
				this.#facts,
			);
			this.simulation.perform(peer, effects);
		});
	}

	#machine(
		index: number,
		durable: readonly Uint8Array[],
	): Machine<AgreementMessage, never, never, AgreementOutput> {
		const writeAheads = [...durable];
		const agreement = new JobAgreement({
			...this.#options,
			beaconKey: () => this.#beaconKey(index),
			hasExpired: () => this.simulation.nowMs >= this.#expiresMs(index),
			proposal: proposalAmong(writeAheads) ?? this.proposal,
			self: this.keys[index] as SigningKey,
			writeAheads,
		});
		this.agreements.set(this.peer(index), agreement);
		return {
			start: (nowMs) => agreement.start(nowMs),
			receive: (from, message, nowMs) => agreement.receive(from, message, nowMs),
			expired: (timerId, nowMs) => agreement.expired(timerId, nowMs),
			completed: () => ({}),
		};
	}
}
