/** The plan of an MPC job under either protocol: its parties, and the circuit, noise and cost of its only stage. */
import type { PrivacyEvent } from "../../privacy/accounting/events.ts";
import type { NoisedVector } from "./stageCircuit.ts";

export interface NoiseShare extends NoisedVector {
	/** Standard deviation of each party's share, in units of the vector. */
	readonly sigmaLocal: number;
}

export interface PlannedStage {
	/** SHA-256 of the circuit. */
	readonly hash: Uint8Array;
	readonly noise: readonly NoiseShare[];
	/** The privacy cost of the outputs; undefined in an exact job, or if the stage reveals nothing about records. */
	readonly event: PrivacyEvent | undefined;
	/** An additional charge to delta. */
	readonly extraDelta: number;
	/** The stage's memory, in field elements. */
	readonly elements: number;
	/** The size of the largest message to one party, in field elements. */
	readonly largestTurn: number;
	/** The memory needed in addition to the vectors. */
	readonly libraryBytes?: number;
}

export interface MpcPlan {
	/** The number of computing parties: all participants, or a committee. */
	readonly parties: number;
	/** The number of participants that contribute records. */
	readonly contributors: number;
	/** The largest coalition that learns nothing. Its cheating is detected, unless there are only two parties. */
	readonly threshold: number;
	readonly stage: PlannedStage;
	/** The largest public size among the participants. It is the default for record caps (recordCaps.ts). */
	readonly largestSize?: number | undefined;
}
