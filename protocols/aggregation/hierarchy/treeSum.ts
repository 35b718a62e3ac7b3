/**
 * One member's side of a round of hierarchical aggregation: secure aggregation within its cohort, then the
 * combination of the cohorts' sums at the root.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Certificate, Slot } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import type { Wait } from "../../wait.ts";
import {
	type AggregationTask,
	type AggregationTaskResult,
	type RoundEffects,
	type RoundMessage,
	type RoundSum,
	SecureSum,
	type SecureSumOptions,
	type SumEffects,
	type SumOutput,
	type SumRecord,
	type SumValue,
	type SumWriteAhead,
} from "../index.ts";
import type { AssignedCohort, TreeProtocol, TreeSumOptions } from "../sum/treeProtocol.ts";
import { assignCohorts, cohortIn, dealingHash } from "./cohortAssignment.ts";
import { type RootEffects, RootSum } from "./rootSum.ts";

const COHORT = "cohort/";
const ROOT = "root/";

type Collector = EffectCollector<RoundMessage, AggregationTask, SumOutput, SumWriteAhead>;

export const cohortTrees: TreeProtocol = { assignCohorts, createSum: (options) => new TreeSum(options) };

export class TreeSum implements RoundSum {
	readonly #cohort: AssignedCohort;
	readonly #sum: SecureSum;
	readonly #root: RootSum;
	#nowMs = 0;

	/** @throws AlthingError `hierarchy.not_dealt`, and the errors of {@link SecureSum} */
	constructor(options: TreeSumOptions) {
		const { self, cohorts, slot, records, rules, timing, linked, held, computations } = options;
		this.#cohort = cohortIn(cohorts, self.peer);
		const { electorate, index, minimumSurvivors, parameters, graphSeed } = this.#cohort;
		// The assigned parameters still hold: removing corrupt members from a ring adds none to any window.
		const eligible = electorate.members.filter((peer) => !options.excluded?.includes(peer));
		const selected = eligible.length < electorate.members.length ? eligible : undefined;
		this.#sum = new SecureSum({
			self,
			slot: cohortSlotOf(slot, index),
			electorate,
			leaderOf: (iteration) => options.cohortLeaderOf(electorate, iteration),
			rulesOf: () => ({
				...rules,
				jobId: cohortJobId(options.jobId, this.#cohort),
				configHash: cohortConfigHash(rules.configHash, cohorts),
				selected,
				minimumSurvivors,
				cohort: parameters,
				graphSeed,
			}),
			timing,
			linked,
			records: records.filter(({ cohort }) => cohort === true),
			held,
			computations,
		});
		const { length, modulusBits, phaseTimeoutMs } = rules;
		const ofAll = records.filter(({ cohort }) => cohort !== true);
		this.#root = new RootSum({ ...options, records: ofAll, length, modulusBits, phaseTimeoutMs });
	}

	get iteration(): number {
		return this.#root.iteration;
	}

	get leader(): PeerId {
		return this.#root.leader;
	}

	get isFree(): boolean {
		return this.#root.isFree;
	}

	get certificate(): Certificate | undefined {
		return this.#root.certificate;
	}

	get value(): SumValue | undefined {
		return this.#root.value;
	}

	get survivors(): readonly PeerId[] | undefined {
		return this.#root.survivors;
	}

	get opened(): number | undefined {
		return this.#sum.opened;
	}

	/** The survivors of other cohorts are unknown until the root is. */
	get wait(): Wait {
		if (this.#sum.value === undefined) return { ...this.#sum.wait, remaining: undefined };
		return { step: "cohorts", awaited: [], coordinator: this.leader, remaining: this.survivors };
	}

	get written(): Pick<SecureSumOptions, "records" | "held"> {
		const { records, held } = this.#sum.written;
		return { records: [...this.#root.records, ...records.map(ofCohort)], held };
	}

	isOpen(iteration: number): boolean {
		return this.#sum.isOpen(iteration);
	}

	start(nowMs: number): RoundEffects {
		return this.#step(nowMs, (out) => {
			this.#pass(out, this.#root.start(nowMs));
			this.#relay(out, this.#sum.start(nowMs));
		});
	}

	startFrom(from: Uint8Array, nowMs: number): RoundEffects {
		return this.#step(nowMs, (out) => {
			this.#pass(out, this.#root.startFrom(from, nowMs));
			this.#relay(out, this.#sum.startFrom(from, nowMs));
		});
	}

	receive(from: PeerId, message: RoundMessage, nowMs: number, blob?: Uint8Array): RoundEffects {
		return this.#step(nowMs, (out) => {
			if (message.kind !== "cohort") this.#pass(out, this.#root.receive(from, message, nowMs, blob));
			else if (this.#isMate(from)) this.#relay(out, this.#sum.receive(from, message.message, nowMs, blob));
		});
	}

	expired(timerId: string, nowMs: number): RoundEffects {
		return this.#step(nowMs, (out) => {
			if (timerId.startsWith(ROOT)) this.#pass(out, this.#root.expired(timerId.slice(ROOT.length), nowMs));
			else this.#relay(out, this.#sum.expired(timerId.slice(COHORT.length), nowMs));
		});
	}

	completed(workId: string, result: AggregationTaskResult | Error, nowMs: number): RoundEffects {
		return this.#step(nowMs, (out) => this.#relay(out, this.#sum.completed(workId, result, nowMs)));
	}

	provideInput(
		iteration: number,
		values: Uint32Array | undefined,
		nowMs: number,
		publicPart?: Uint8Array | undefined,
	): RoundEffects {
		return this.#step(nowMs, (out) =>
			this.#relay(out, this.#sum.provideInput(iteration, values, nowMs, publicPart)),
		);
	}

	absent(iteration: number, nowMs: number): RoundEffects {
		return this.#step(nowMs, (out) => this.#relay(out, this.#sum.absent(iteration, nowMs)));
	}

	offer(version: number, nowMs: number): RoundEffects {
		return this.#step(nowMs, (out) => this.#relay(out, this.#sum.offer(version, nowMs)));
	}

	connectivity(peer: PeerId, connected: boolean, nowMs: number): RoundEffects {
		return this.#step(nowMs, (out) => {
			this.#pass(out, this.#root.connectivity(peer, connected, nowMs));
			if (this.#isMate(peer)) this.#relay(out, this.#sum.connectivity(peer, connected, nowMs));
		});
	}

	close(): void {
		this.#sum.close();
	}

	#isMate(peer: PeerId): boolean {
		return this.#cohort.electorate.members.includes(peer);
	}

	/** Forwards the effects of the cohort's own aggregation. */
	#relay(out: Collector, effects: SumEffects): void {
		for (const { record, held } of effects.persist ?? []) out.persist({ record: ofCohort(record), held });
		for (const { to, message, blob } of effects.send ?? [])
			if (message.kind !== "fast") out.send(to, { kind: "cohort", message }, blob);
		for (const { id, afterMs } of effects.setTimer ?? []) out.timer(COHORT + id, afterMs);
		for (const { id, task } of effects.work ?? []) out.work(id, task);
		for (const fault of effects.faults ?? []) out.fault(fault);
		for (const output of effects.output ?? []) this.#heed(out, output);
	}

	#heed(out: Collector, output: SumOutput): void {
		switch (output.kind) {
			case "phase":
			case "input_wanted":
				this.#root.progressed();
				out.output(output);
				return;
			case "released": {
				const iteration = this.#sum.certificate?.statement.iteration ?? 0;
				this.#pass(out, this.#root.provideSum({ ...output, iteration }, this.#nowMs));
				return;
			}
			case "spoiled":
				this.#pass(out, this.#root.spoiled(output.offender, this.#nowMs));
				return;
			case "skipped":
				out.output(output);
		}
	}

	/** Forwards the effects of the levels above the cohort's sum. */
	#pass(out: Collector, effects: RootEffects): void {
		for (const entry of effects.persist ?? []) out.persist(entry);
		for (const { to, message, blob } of effects.send ?? []) out.send(to, message, blob);
		for (const { id, afterMs } of effects.setTimer ?? []) out.timer(ROOT + id, afterMs);
		for (const fault of effects.faults ?? []) out.fault(fault);
		for (const output of effects.output ?? []) out.output(output);
	}

	#step(nowMs: number, run: (out: Collector) => void): RoundEffects {
		this.#nowMs = nowMs;
		const out: Collector = new EffectCollector();
		run(out);
		return out.effects();
	}
}

function ofCohort(record: SumRecord): SumRecord {
	return { ...record, cohort: true };
}

function cohortSlotOf({ scope, instance }: Slot, cohort: number): Slot {
	return { scope, subject: "cohort", instance: `${instance}/${cohort}` };
}

/** Separates the cohorts' sessions, so that no key or signature is valid in another cohort. */
function cohortJobId(jobId: string, { index }: AssignedCohort): string {
	return `${jobId}/cohort/${index}`;
}

/** Binds the whole cohort assignment into the configuration hash. */
function cohortConfigHash(configHash: Uint8Array, cohorts: readonly AssignedCohort[]): Uint8Array {
	return hashFields("althing/hierarchy/3/configuration", dealingHash(cohorts), configHash);
}
