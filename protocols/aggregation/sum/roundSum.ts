/** The interface of one round's aggregation. */

import type { FastInput, FastSet } from "#crypto/aggregation/fastSums.ts";
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import type { Effects, Machine, PeerId } from "../../contract.ts";
import type { Certificate } from "../../decision/index.ts";
import type { Wait } from "../../wait.ts";
import type { AggregationOutput } from "../configuration/configuration.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import type { SumWriteAhead } from "./sumDecision.ts";
import type { RoundMessage, SumRecord } from "./sumMessages.ts";
import type { SumValue } from "./sumValue.ts";

/** A member's write-ahead state for one round. */
export interface Written {
	readonly records: readonly SumRecord[];
	/** Secrets stored beside the records, by iteration. */
	readonly held: ReadonlyMap<number, ByteParts>;
}

export type SumOutput =
	/**
	 * The session of an iteration requests this member's vector. Charge the budget, then call
	 * {@link RoundSum.provideInput}. `fastSet` is set if the session is a fast one.
	 */
	| (Extract<AggregationOutput, { kind: "input_wanted" }> & {
			readonly iteration: number;
			readonly fastSet?: FastSet | undefined;
	  })
	| (Extract<AggregationOutput, { kind: "phase" }> & { readonly iteration: number })
	/** An iteration failed. Its sum is never unmasked, unless a later leader gets it decided. */
	| { readonly kind: "skipped"; readonly iteration: number; readonly reason: string }
	/** The step is decided, which also certifies the previous outcome. `isFast` is set if this member holds it as a fast sum. */
	| {
			readonly kind: "decided";
			readonly value: SumValue;
			readonly certificate: Certificate;
			readonly isFast?: boolean;
	  }
	| (Omit<Extract<AggregationOutput, { kind: "released" }>, "proposer"> & {
			readonly iteration: number;
			/** The member that proposed the sum. */
			readonly proposer: PeerId;
			readonly isFast?: boolean;
			readonly fastSet?: FastSet | undefined;
	  })
	| Extract<AggregationOutput, { kind: "spoiled" | "failed" }>;

export type RoundEffects = Effects<RoundMessage, AggregationTask, SumOutput, SumWriteAhead>;

/** The interface of a round's aggregation, for a single cohort or a cohort tree. */
export interface RoundSum
	extends Machine<RoundMessage, AggregationTask, AggregationTaskResult, SumOutput, SumWriteAhead> {
	readonly iteration: number;
	/** The current leader or, once the step is decided, the deciding leader. */
	readonly leader: PeerId;
	/** Whether the leader can start a new sum, having no earlier proposal to finish. */
	readonly isFree: boolean;
	readonly certificate: Certificate | undefined;
	/** The decided value, once it is known. */
	readonly value: SumValue | undefined;
	/** The members whose inputs are in the decided sum, if this member has seen the list. */
	readonly survivors: readonly PeerId[] | undefined;
	/** The iteration whose session has this member's input, if that input is in the decided sum. */
	readonly opened: number | undefined;
	readonly wait: Wait;
	/** This member's write-ahead records for the slot, including those from before a restart. */
	readonly written: Written;
	/** Whether this member's input to an iteration can still be used. */
	isOpen(iteration: number): boolean;
	/** Sets the hash of the state that this step starts from, and begins participating. */
	startFrom(from: Uint8Array, nowMs: number): RoundEffects;
	/**
	 * Answers `input_wanted`.
	 * @param values omit to reuse the previous iteration's input
	 * @param fast replaces `values` in a fast session of its set, and never enters another
	 * @throws AlthingError `aggregation.not_wanted` | `aggregation.bad_input`
	 */
	provideInput(
		iteration: number,
		values: Uint32Array | undefined,
		nowMs: number,
		publicPart?: Uint8Array,
		fast?: FastInput,
	): RoundEffects;
	/**
	 * Answers `input_wanted` when no input is available yet. {@link provideInput} may still follow. In a
	 * buffered round this withdraws the offer, so that the member does not occupy a seat in later iterations.
	 */
	absent(iteration: number, nowMs: number): RoundEffects;
	/** Buffered rounds: offers a contribution that was trained from this model version. */
	offer(version: number, nowMs: number): RoundEffects;
	connectivity(peer: PeerId, connected: boolean, nowMs: number): RoundEffects;
	/**
	 * Leaves time in which participants were working out of the leader's deadline. Absent in a cohort tree.
	 * @param moving the peers whose bytes or notices are arriving, so that they are alive without a heartbeat
	 */
	excuse?(excusedMs: number, moving: readonly PeerId[], nowMs: number): void;
	/** Stops revealing secrets for this step. */
	close(): void;
}
