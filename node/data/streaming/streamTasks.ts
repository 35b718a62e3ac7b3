/** Task and result types of the streaming worker. Both are plain data. */

import type { CodedRecords } from "../../../src/data/dataset.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { SplitDataset } from "../../../src/data/split/partition.ts";
import type { SplitKind } from "../../../src/data/split/split.ts";
import type { DataSummary } from "../../../src/data/survey/recordSurvey.ts";
import type { StreamedRound } from "../../../src/jobs/passes.ts";
import type { Figures } from "../../../src/learning/measures/figures.ts";
import type { BackendName } from "../../../src/learning/trainer.ts";
import type { SiteQuestion } from "../../../src/techniques/evaluation/heldOutPass.ts";
import type { EvaluationRequest } from "../../../src/techniques/evaluation/request.ts";
import type { KeyPass, KeyPassResult } from "../../../src/techniques/psi/lists/keyPasses.ts";
import type { QuerySpec } from "../../../src/techniques/queries/spec.ts";
import type { ResolvedJobSpec } from "../../../src/techniques/training/job/jobSpec.ts";
import type { TrainingPlan } from "../../../src/techniques/training/plan/trainingPlan.ts";
import type { ResolvedTreeJob } from "../../../src/techniques/trees/job/treeJob.ts";
import type { Sketch } from "../overlap/sketch.ts";
import type { FileLocation, StreamedLocation, StreamSettings, UnreadFile } from "../sources/location.ts";
import type { StreamedRecords } from "./jobRecords.ts";

/** What a thread is started with: the records, and what they may take. */
export interface StreamedSet {
	/** A file that nobody has looked into is one that is to be registered, or that release 0.1 registered. */
	readonly location: StreamedLocation | UnreadFile;
	readonly description: DatasetSchema;
	readonly splitKey: Uint8Array;
	readonly split: SplitKind;
	readonly settings: StreamSettings;
}

export interface SurveyedSet extends StreamedSet {
	/** The node's secret 32-byte key, to sketch the records in the same pass. */
	readonly sketchKey?: Uint8Array;
	/** What the operator states about the formats of the columns. */
	readonly stated?: StatedFormats | undefined;
	/** Of a registered dataset that is read again: its formats are not decided anew. */
	readonly known?: Pick<FileLocation, "formats" | "texts">;
}

/** Of a set that is registered. */
export interface RegisteredStream extends StreamedSet, StreamedRecords {}

export type StreamTask =
	/** Looks into a file, and reads every record once: each must be usable, and both parts are counted. */
	| { readonly kind: "survey"; readonly set: SurveyedSet }
	/** Compares the sketch of a dataset with earlier ones, and reads `set` again if samples cannot decide. */
	| {
			readonly kind: "overlap";
			readonly key: Uint8Array;
			readonly added: Sketch;
			readonly earlier: readonly Sketch[];
			readonly set: StreamedSet | undefined;
	  }
	/** Brings all records into memory: both parts as a model takes them. */
	| { readonly kind: "collect"; readonly set: RegisteredStream }
	/** Brings all records into memory, in the codes that `prepare` and queries take. */
	| { readonly kind: "records"; readonly set: RegisteredStream; readonly withKeys: boolean }
	| {
			readonly kind: "round";
			readonly set: RegisteredStream;
			readonly spec: ResolvedJobSpec;
			readonly plan: TrainingPlan;
			readonly backend: BackendName;
			readonly round: number;
			readonly state: Uint8Array;
			/** What the site keeps of the job for itself, encoded; undefined for nothing. */
			readonly own?: Uint8Array | undefined;
	  }
	| {
			readonly kind: "histograms";
			readonly set: RegisteredStream;
			readonly spec: ResolvedTreeJob;
			readonly round: number;
			readonly state: Uint8Array;
	  }
	| { readonly kind: "sums"; readonly set: RegisteredStream; readonly query: QuerySpec }
	/** Show the held-out records to a model. */
	| { readonly kind: "figures"; readonly set: RegisteredStream; readonly question: EvaluationRequest }
	| { readonly kind: "tally"; readonly set: RegisteredStream; readonly question: SiteQuestion }
	| { readonly kind: "keys"; readonly set: RegisteredStream; readonly pass: KeyPass }
	/** Gives back what a job holds, before its thread ends. */
	| { readonly kind: "close" };

export interface Surveyed {
	readonly location: StreamedLocation;
	/** Of the features. */
	readonly columns: readonly string[];
	/** As asked for, or `cells` if there are too many rows to count their occurrences. */
	readonly split: SplitKind;
	/** A digest of the names of the columns that the split hashes. */
	readonly dealtBy: string;
	/** As a registered dataset has them. */
	readonly content: string;
	readonly fingerprint: string;
	/** Absent for a legacy split. */
	readonly occurrences?: { readonly assignment: string; readonly repeatedRows: number };
	readonly trainingRows: number;
	readonly heldOutRows: number;
	readonly summary: DataSummary;
	/** Present if a key for it was given. */
	readonly sketch: Sketch | undefined;
}

export type StreamResult =
	| { readonly kind: "surveyed"; readonly surveyed: Surveyed }
	| { readonly kind: "overlap"; readonly found: readonly boolean[] }
	| { readonly kind: "collected"; readonly parts: SplitDataset }
	| { readonly kind: "records"; readonly records: CodedRecords }
	| { readonly kind: "round"; readonly round: StreamedRound }
	| { readonly kind: "sums"; readonly sums: Float64Array }
	| { readonly kind: "keys"; readonly result: KeyPassResult }
	| { readonly kind: "figures"; readonly figures: Figures }
	| { readonly kind: "closed" };
