/** Task and result types of the streaming worker. Both are plain data. */

import type { ComparisonRequest, LocalComparison } from "#src/analysis/comparison/localComparison.ts";
import type { ExactMetrics, MetricsPart } from "#src/analysis/validation/exactMetrics.ts";
import type { BatchesPart, Rows } from "#src/data/batches/plannedBatches.ts";
import type { Part, PlannedSteps } from "#src/data/batches/streamedPass.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import type { EmbeddedColumn } from "#src/data/features/embeddedColumns.ts";
import type { EvidenceRequest, ShardEvidence } from "#src/data/formats/decideFormats.ts";
import type { PersonCounts } from "#src/data/persons/personSurvey.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { SplitDataset } from "#src/data/split/partition.ts";
import type { SplitKind } from "#src/data/split/split.ts";
import type { SplitPart } from "#src/data/split/splitSurvey.ts";
import type { DataSummary, RecordsPart } from "#src/data/survey/recordSurvey.ts";
import type { StreamedRound } from "#src/jobs/passes.ts";
import type { BackendName } from "#src/learning/trainer.ts";
import type { CellSum } from "#src/privacy/kernel/sumCells.ts";
import type { ParticipantQuery } from "#src/techniques/evaluation/heldOutPass.ts";
import type { EvaluationRequest } from "#src/techniques/evaluation/request.ts";
import type { KeyPass, KeyPassResult } from "#src/techniques/psi/lists/keyPasses.ts";
import type { QuerySpec } from "#src/techniques/queries/spec.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { StudyProgress, StudyQuestion, Tallies } from "#src/techniques/study/passes/question.ts";
import type { TrialOutcome, TrialQuestion } from "#src/techniques/study/trial/question.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import type { TrainingPlan } from "#src/techniques/training/plan/trainingPlan.ts";
import type { ResolvedTreeJob } from "#src/techniques/trees/job/treeJob.ts";
import type { IdScreen } from "../describing/repeatedIds.ts";
import type { LegacyNotation } from "../files/legacyRawCode.ts";
import type { SamplePart } from "../overlap/bottomK.ts";
import type { Relation } from "../overlap/evidence.ts";
import type { Lookup } from "../overlap/lookup.ts";
import type { Sketch, SketchPart } from "../overlap/sketch.ts";
import type { Durations } from "../sources/durationReadings.ts";
import type { EarlierReading } from "../sources/earlierReading.ts";
import type { StoredEmbeddings } from "../sources/embeddingFile.ts";
import type { DataFile } from "../sources/fileDigest.ts";
import type { Examined, FileRun } from "../sources/folders/manifest.ts";
import type { FileLocation, StreamedLocation, StreamSettings, UnreadFile } from "../sources/location.ts";
import type { EarlierSplit } from "./earlierSplit.ts";
import type { EmbeddingRequest } from "./embeddingPass.ts";
import type { StreamedRecords } from "./jobRecords.ts";
import type { ValidationResult, ValidationTask } from "./validationTask.ts";

/** A dataset's location, schema and split, with the limits for reading it. */
export interface StreamedSet {
	/** An unread file is either being registered, or was registered by release 0.1. */
	readonly location: StreamedLocation | UnreadFile;
	readonly description: DatasetSchema;
	readonly splitKey: Uint8Array;
	readonly split: SplitKind;
	readonly settings: StreamSettings;
	/** The number of rows at the location, if it is one shard of a folder. */
	readonly shardRows?: number;
	/** The index, in the whole folder, of a shard's first file. */
	readonly firstFile?: number;
}

export interface SurveyedSet extends StreamedSet {
	/** The node's secret 32-byte key, to sketch the records in the same pass. */
	readonly sketchKey?: Uint8Array;
	/** Whether to sketch the image files that any cell names, because the schema is only a placeholder. */
	readonly seeksImages?: boolean;
	/** The paths of files to leave out when a folder is listed. */
	readonly except?: readonly string[] | undefined;
	/** The column formats declared by the operator. */
	readonly stated?: StatedFormats | undefined;
	/** The stored formats of a registered dataset, which are not detected again. */
	readonly known?: Pick<FileLocation, "formats" | "texts" | "columns">;
	/** The stored notation of a known file. Another release may infer another. */
	readonly notation?: LegacyNotation | undefined;
	/** How the dataset's earlier files are read. */
	readonly earlier?: EarlierReading | undefined;
}

/** A registered dataset, with its record counts. */
export interface RegisteredStream extends StreamedSet, StreamedRecords {}

/** Tries an exact study on all records, under the registered schema. */
export interface TrialTask {
	readonly kind: "trial";
	readonly set: RegisteredStream;
	readonly question: TrialQuestion<string>;
	/** The other studies, by the digests that stand for them. Undefined if the thread's last trial had it too. */
	readonly studies: Map<string, ResolvedStudyJob | undefined>;
}

export interface TreeRound {
	readonly spec: ResolvedTreeJob;
	readonly round: number;
	readonly state: Uint8Array;
}

export interface SampledShard {
	readonly set: RegisteredStream;
	/** The secret seed of the pass. See fileCoins.ts. */
	readonly seed: Uint8Array;
}

export interface ModelAt {
	readonly model: TrainingPlan["model"];
	readonly backend: BackendName;
	readonly parameters: Float32Array;
}

/** A task whose answers over disjoint records add up. */
export type SummingTask =
	| { readonly kind: "sums"; readonly set: RegisteredStream; readonly query: QuerySpec }
	| { readonly kind: "tally"; readonly set: RegisteredStream; readonly question: ParticipantQuery }
	| ({ readonly kind: "histogramTotals"; readonly parts: readonly Part[] } & SampledShard & TreeRound)
	/** Counts a cohort's training and test records. */
	| { readonly kind: "cohortSizes"; readonly set: RegisteredStream }
	/** Sums the losses, scores and number of the test records. */
	| {
			readonly kind: "losses";
			readonly set: RegisteredStream;
			readonly at: ModelAt;
			readonly lossBound: number;
	  }
	/** Counts the training records, and sums their gradients. */
	| { readonly kind: "gradient"; readonly set: RegisteredStream; readonly at: ModelAt };

export interface FileDigests {
	readonly content: number;
	readonly fingerprint: number;
}

/** One shard's totals, as plain data. */
export interface SurveyPart {
	readonly records: RecordsPart;
	readonly split: SplitPart;
	readonly keys: Float64Array;
	readonly ids: ReturnType<IdScreen["part"]> | undefined;
	readonly sketch: SketchPart | undefined;
	readonly rawHeldOutRows: number;
	readonly files: readonly FileDigests[];
	readonly samples: readonly Map<number, number>[];
}

export type RegistrationTask =
	/** Recognizes, counts and hashes files. */
	| ({ readonly kind: "examine"; readonly set: StreamedSet & { readonly location: UnreadFile } } & FileRun)
	/** Collects evidence on the notation of numbers and dates that are held as text. */
	| { readonly kind: "formats"; readonly set: StreamedSet; readonly request: EvidenceRequest }
	| { readonly kind: "validate"; readonly set: SurveyedSet; readonly folderRows: number }
	/** Samples the columns that may identify persons. */
	| { readonly kind: "identifiers"; readonly set: StreamedSet; readonly places: readonly number[] }
	/** Counts the rows that equal sampled rows of other datasets. */
	| {
			readonly kind: "lookUp";
			readonly set: StreamedSet;
			readonly key: Uint8Array;
			readonly lookups: readonly Lookup[];
	  };

type RegistrationResult =
	| { readonly kind: "examined"; readonly files: readonly (Examined | undefined)[] }
	| { readonly kind: "evidence"; readonly evidence: ShardEvidence }
	| { readonly kind: "validated"; readonly part: SurveyPart }
	| { readonly kind: "identifiers"; readonly samples: readonly SamplePart<string>[] };

/** A task over some of a folder's files. See mapTasks.ts. */
export type MapTask =
	| SummingTask
	| RegistrationTask
	| {
			readonly kind: "study";
			readonly set: RegisteredStream;
			readonly question: StudyQuestion;
			readonly digestsRows?: true;
	  }
	| ({ readonly kind: "batches"; readonly plan: PlannedSteps } & SampledShard)
	| { readonly kind: "testRows"; readonly set: RegisteredStream }
	| { readonly kind: "metrics"; readonly set: RegisteredStream; readonly question: EvaluationRequest };

/** Compares a model with another on the test set. */
export interface ComparisonTask {
	readonly set: RegisteredStream;
	readonly question: ComparisonRequest;
	/** The split that the model was trained under, if it is not the dataset's. */
	readonly earlier?: EarlierSplit | undefined;
}

export type StreamTask =
	| MapTask
	| { readonly kind: "studyProgress"; readonly question: StudyQuestion; readonly tallies: Tallies }
	| TrialTask
	/** Detects the format, validates every record, and counts the training and test sets. */
	| { readonly kind: "survey"; readonly set: SurveyedSet }
	/** Compares the sketch of a dataset with earlier ones, and reads `set` again if samples cannot decide. */
	| {
			readonly kind: "overlap";
			readonly key: Uint8Array;
			readonly added: Sketch;
			readonly earlier: readonly Sketch[];
			readonly set: StreamedSet | undefined;
	  }
	/** Loads the encoded training and test sets into memory. */
	| { readonly kind: "collect"; readonly set: RegisteredStream }
	| { readonly kind: "recordsWithSides"; readonly set: RegisteredStream }
	/** Loads all records into memory as unscaled codes, for `prepare` and queries. */
	| { readonly kind: "records"; readonly set: RegisteredStream; readonly withKeys: boolean }
	| {
			readonly kind: "round";
			readonly set: RegisteredStream;
			readonly spec: ResolvedJobSpec;
			readonly plan: TrainingPlan;
			readonly round: number;
			readonly state: Uint8Array;
			/** The participant's encoded local state, if any. */
			readonly own?: Uint8Array | undefined;
	  }
	| ({ readonly kind: "histograms"; readonly set: RegisteredStream } & TreeRound)
	/** Evaluates a model on the test set. */
	| { readonly kind: "testMetrics"; readonly set: RegisteredStream; readonly question: EvaluationRequest }
	/** Evaluates a model on all rows of a file or a dataset. */
	| ({ readonly kind: "performance" } & ValidationTask)
	| ({ readonly kind: "comparison" } & ComparisonTask)
	/** Compares a cohort, or its training set alone, with a minimum size. */
	| {
			readonly kind: "minimum";
			readonly set: RegisteredStream;
			readonly minimum: number;
			readonly part: "train" | "all";
	  }
	| { readonly kind: "keys"; readonly set: RegisteredStream; readonly pass: KeyPass }
	/** Loads the code that surveys a file. */
	| { readonly kind: "load" }
	| { readonly kind: "digest"; readonly file: DataFile }
	| ({ readonly kind: "durations"; readonly location: StreamedLocation } & Pick<
			StreamedSet,
			"description" | "settings"
	  >)
	/** Stores the embeddings of a table's texts and images. */
	| { readonly kind: "embedTable"; readonly request: EmbeddingRequest }
	/** Embeds texts or image files for a prediction. */
	| {
			readonly kind: "embedCells";
			readonly encodersFolder: string;
			readonly column: EmbeddedColumn;
			readonly contents: readonly Uint8Array[];
	  }
	/** Frees a job's resources before its thread exits. */
	| { readonly kind: "close" };

/** A task as its thread receives it, with the `minTasks` of the executor that the thread may use. */
export interface ThreadTask {
	readonly task: StreamTask;
	readonly minTasks: number;
}

export interface Surveyed {
	readonly location: StreamedLocation;
	/** The names of the feature columns. */
	readonly columns: readonly string[];
	/** The requested kind, or `cells` if there are too many rows to count occurrences. */
	readonly split: SplitKind;
	/** A digest of the names of the columns that the split hashes. */
	readonly splitColumnsDigest: string;
	/** The digests stored with a registered dataset. */
	readonly content: string;
	readonly fingerprint: string;
	/** Absent for a legacy split and a split by person. */
	readonly occurrences?: { readonly assignment: string; readonly repeatedRows: number };
	readonly trainingRows: number;
	readonly heldOutRows: number;
	/** Present for a split by person. */
	readonly persons?: PersonCounts;
	readonly summary: DataSummary;
	/** The sketch, present if a sketch key was given. */
	readonly sketch: Sketch | undefined;
}

export type StreamResult =
	| RegistrationResult
	| { readonly kind: "batches"; readonly part: BatchesPart }
	| { readonly kind: "rows"; readonly blocks: readonly Rows[] }
	| { readonly kind: "metrics"; readonly part: MetricsPart }
	| { readonly kind: "surveyed"; readonly surveyed: Surveyed }
	| { readonly kind: "overlap"; readonly found: readonly Relation[] }
	| { readonly kind: "collected"; readonly parts: SplitDataset }
	| { readonly kind: "records"; readonly records: CodedRecords }
	| { readonly kind: "round"; readonly round: StreamedRound }
	| { readonly kind: "cells"; readonly cells: CellSum }
	| { readonly kind: "sums"; readonly sums: Float64Array }
	| { readonly kind: "keys"; readonly result: KeyPassResult }
	| { readonly kind: "testMetrics"; readonly testMetrics: ExactMetrics }
	| { readonly kind: "performance"; readonly report: ValidationResult }
	| { readonly kind: "comparison"; readonly comparison: LocalComparison }
	| { readonly kind: "studyTallies"; readonly tallies: Tallies; readonly rowsDigest?: string }
	| { readonly kind: "studyProgress"; readonly progress: StudyProgress }
	| { readonly kind: "trial"; readonly outcome: TrialOutcome }
	| { readonly kind: "minimum"; readonly isMet: boolean }
	| { readonly kind: "digest"; readonly digest: string | undefined }
	| { readonly kind: "durations"; readonly durations: Durations }
	| { readonly kind: "stored"; readonly embeddings: StoredEmbeddings[] }
	| { readonly kind: "embedded"; readonly embeddings: Float32Array[] }
	| { readonly kind: "loaded" }
	| { readonly kind: "closed" };
