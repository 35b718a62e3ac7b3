/** The task and the result of a validation, as plain data. */

import type { ColumnGaps } from "#src/analysis/validation/columnGaps.ts";
import type { MeasuredRecords, Weights } from "#src/analysis/validation/measureRecords.ts";
import type { Exclusions, Scoring } from "#src/analysis/validation/scoreRecords.ts";
import type { PredictionTask } from "#src/analysis/validation/scorer.ts";
import type { PortableModel } from "#src/techniques/evaluation/predictor.ts";
import type { Dimension } from "#src/techniques/queries/spec.ts";
import type { StudyFit } from "#src/techniques/study/models/fitModel.ts";
import type { SourceSpec } from "#src/techniques/study/performance/sources/keys.ts";
import type { UnregisteredFile } from "../checkedFile.ts";
import type { OpenedRecords, TrainingOverlap, TrainingSketches } from "./trainingOverlap.ts";

/** A dataset must have the schema that the model's dataset was registered with. */
export type ValidatedRecords =
	| { readonly file: UnregisteredFile; readonly set?: undefined }
	| { readonly set: OpenedRecords; readonly file?: undefined };

export type ModelOnRecords = ValidatedRecords & {
	readonly model:
		| { readonly trained: PortableModel }
		| { readonly fit: StudyFit }
		| { readonly external: SourceSpec };
	readonly learnedBuckets?: Scoring["learnedBuckets"];
	/** Without them, no overlap is sought. */
	readonly training?: TrainingSketches | undefined;
};

export type ValidationTask = ModelOnRecords & {
	readonly by?: Dimension | string | undefined;
	readonly where?: string | undefined;
	readonly horizons?: readonly number[] | undefined;
	/** Ascending. */
	readonly thresholds?: readonly number[] | undefined;
	readonly weights?: Weights | undefined;
	/** Another model, with the same file or dataset as that model reads it. */
	readonly against?: ModelOnRecords | undefined;
	/** In place of another model, a column with its scores. */
	readonly againstColumn?: string | undefined;
};

export interface ValidationResult {
	readonly predicts: PredictionTask;
	readonly rows: number;
	readonly excluded: Exclusions & { readonly noComparison?: number };
	readonly gaps: ColumnGaps[];
	readonly performance: MeasuredRecords;
	readonly overlap: TrainingOverlap | undefined;
	/** Sentences about how the file was read. */
	readonly warnings: readonly string[];
	readonly notes: readonly string[];
	/** In a comparison, what is known about the other model or the column. */
	readonly other?: Pick<ValidationResult, "notes" | "overlap" | "gaps"> | undefined;
}
