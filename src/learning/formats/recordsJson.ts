/**
 * Describes feature encoding (data/features/featureEncoder.ts) and output decoding as JSON, for formats that
 * only hold weights.
 */
import { BUCKET_BITS, bucketOfText } from "../../data/features/buckets.ts";
import {
	type FeatureColumn,
	type Features,
	hasRichColumns,
	wordsOf,
} from "../../data/features/featureColumns.ts";
import {
	type ColumnInputs,
	FeatureEncoder,
	rangeOf,
	roundsCodes,
	type ScaledInputs,
} from "../../data/features/featureEncoder.ts";
import type { CycleName } from "../../data/features/timestamps.ts";
import type { Model } from "../model.ts";
import { derivationJson, needsDerivation } from "./derivationJson.ts";
import { type DescribedRecords, outputNames, unitOf } from "./describedRecords.ts";
import { DEFINITIONS } from "./released/exportedText.ts";
import { OUTPUT_FUNCTION } from "./trainedModel.ts";

/** One of the model's inputs: a scaled value, a 0/1 indicator, a bit of a code's bucket, or one number of an embedding. */
export type InputRule = { readonly name: string; readonly column: string } & Rule;

type Rule =
	| {
			/** Days since 1970-01-01 for a date or a timestamp; 0 and 1 for no and yes. */
			readonly clampedTo: readonly [number, number];
			readonly scaledTo: readonly [number, number];
			/** The value substituted for a missing one, before clamping. */
			readonly ifMissing?: number;
			/** The accepted spellings of a yes-no column, case-insensitive unless the schema lists them. */
			readonly texts?: { readonly yes: readonly string[]; readonly no: readonly string[] };
	  }
	| { readonly oneIf: "missing" | { readonly equal: string } | { readonly noneOf: readonly string[] } }
	/** Its keys differ from those above, so that a reader which knows no logarithm fails. */
	| {
			readonly logarithmClampedTo: readonly [number, number];
			readonly scaledTo: readonly [number, number];
			readonly logarithmIfMissing?: number;
	  }
	| { readonly oneIf: { readonly cycle: CycleName; readonly place: number } }
	| { readonly oneIf: { readonly bucket: number } | { readonly noBucketOf: readonly number[] } }
	/** `bucketOfNearestNumber` is `bucketOfNumber` of floor(x + 0.5). */
	| {
			readonly bitOfBucket: number;
			readonly bucket: "bucketOfText" | "bucketOfNumber" | "bucketOfNearestNumber";
	  }
	| { readonly placeInEmbedding: number };

export interface RecordsJson {
	/** In the order of the model's inputs. */
	readonly inputs?: readonly InputRule[];
	/** Replaces `inputs` if the rules apply to the results of `derivation`. */
	readonly derivedInputs?: readonly InputRule[];
	readonly definitions?: typeof DEFINITIONS;
	readonly derivation?: object;
	/** In the order of the model's outputs, after `outputFunction`. */
	readonly outputs: readonly string[];
	readonly outputFunction: (typeof OUTPUT_FUNCTION)[Model["task"]];
	/** For a regression: value = factor * output + offset, in the label's unit. */
	readonly unit?: { readonly factor: number; readonly offset: number };
	/** The range to which that value is then clamped. */
	readonly clampedTo?: readonly [number, number];
}

export function recordsJson(model: Model, records: DescribedRecords): RecordsJson {
	const unit = unitOf(records);
	const derivation = derivationJson(records);
	return {
		...inputsJson(records),
		...(derivation && { derivation }),
		outputs: outputNames(model, records),
		outputFunction: OUTPUT_FUNCTION[model.task],
		...(unit === undefined ? {} : { unit }),
		...(records.clampedTo && { clampedTo: records.clampedTo }),
	};
}

/** Returns the rules of a model's inputs. */
export function inputsJson(
	records: DescribedRecords,
): Pick<RecordsJson, "inputs" | "derivedInputs" | "definitions"> {
	const { columns, layout, inputs: names, scale } = new FeatureEncoder(records.features);
	const inputs = layout.flatMap((part, place) => {
		const column = columns[place]!;
		const rules = [...ownRules(column, part, scale), ...extraRules(column, part)];
		return rules.map(
			(rule, i): InputRule => ({ name: names[part.first + i]!, column: column.name, ...rule }),
		);
	});
	return {
		...(needsDerivation(records) ? { derivedInputs: inputs } : { inputs }),
		...(hasRichColumns(records.features) && { definitions: DEFINITIONS }),
	};
}

function ownRules(column: FeatureColumn, part: ColumnInputs, scale: Features["scale"]): Rule[] {
	if (column.kind === "category") {
		const { values, hashed } = column;
		if (!hashed) return [...values.map((equal) => ({ oneIf: { equal } })), { oneIf: { noneOf: values } }];
		const buckets = values.map(bucketOfText);
		return [...buckets.map((bucket) => ({ oneIf: { bucket } })), { oneIf: { noBucketOf: buckets } }];
	}
	if (part.kind === "vector") return Array.from({ length: part.width }, (_, i) => ({ placeInEmbedding: i }));

	const { bounds, fill, isLogarithmic } = part as ScaledInputs;
	const scaledTo = rangeOf(bounds, scale);
	const indicator: Rule[] = fill === undefined ? [] : [{ oneIf: "missing" }];
	if (isLogarithmic)
		return [
			{ logarithmClampedTo: bounds, scaledTo, ...(fill !== undefined && { logarithmIfMissing: fill }) },
			...indicator,
		];
	const texts = column.kind === "yes-no" ? { texts: wordsOf(column) } : {};
	return [
		{ clampedTo: bounds, scaledTo, ...(fill !== undefined && { ifMissing: fill }), ...texts },
		...indicator,
	];
}

function extraRules(column: FeatureColumn, { cycles = [], firstBit }: ColumnInputs): Rule[] {
	const ofNumber = roundsCodes(column) ? "bucketOfNearestNumber" : "bucketOfNumber";
	const bucket = column.kind === "number" ? ofNumber : "bucketOfText";
	return [
		...cycles.flatMap(({ name, size }) =>
			Array.from({ length: size }, (_, place) => ({ oneIf: { cycle: name, place } })),
		),
		...Array.from(
			{ length: firstBit === undefined ? 0 : BUCKET_BITS },
			(_, bit) => ({ bitOfBucket: bit, bucket }) as const,
		),
	];
}
