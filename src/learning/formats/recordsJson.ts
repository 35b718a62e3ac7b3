/**
 * Describes feature encoding (data/features/featureEncoder.ts) and output decoding as JSON, for formats that
 * only hold weights.
 */
import { wordsOf } from "../../data/features/featureColumns.ts";
import { FeatureEncoder, rangeOf } from "../../data/features/featureEncoder.ts";
import type { Model } from "../model.ts";
import { derivationJson, needsDerivation } from "./derivationJson.ts";
import { type DescribedRecords, outputNames, unitOf } from "./describedRecords.ts";
import { OUTPUT_FUNCTION } from "./trainedModel.ts";

/** One of the model's inputs: a scaled value, a 0/1 indicator, or one number of an embedding. */
export type InputRule = { readonly name: string; readonly column: string } & (
	| {
			/** Days since 1970-01-01 for a date; 0 and 1 for no and yes. */
			readonly clampedTo: readonly [number, number];
			readonly scaledTo: readonly [number, number];
			/** The value substituted for a missing one, before clamping. */
			readonly ifMissing?: number;
			/** The accepted spellings of a yes-no column, case-insensitive unless the schema lists them. */
			readonly texts?: { readonly yes: readonly string[]; readonly no: readonly string[] };
	  }
	| { readonly oneIf: "missing" | { readonly equal: string } | { readonly noneOf: readonly string[] } }
	| { readonly placeInEmbedding: number }
);

export interface RecordsJson {
	/** In the order of the model's inputs. */
	readonly inputs?: readonly InputRule[];
	/** Replaces `inputs` if the rules apply to the results of `derivation`. */
	readonly derivedInputs?: readonly InputRule[];
	readonly derivation?: object;
	/** In the order of the model's outputs, after `outputFunction`. */
	readonly outputs: readonly string[];
	readonly outputFunction: (typeof OUTPUT_FUNCTION)[Model["task"]];
	/** For a regression: value = factor * output + offset, in the label's unit. */
	readonly unit?: { readonly factor: number; readonly offset: number };
}

export function recordsJson(model: Model, records: DescribedRecords): RecordsJson {
	const { columns, layout, inputs: names, scale } = new FeatureEncoder(records.features);
	const inputs = layout.flatMap((part, place): InputRule[] => {
		const column = columns[place]!;
		const rule = (offset: number) => ({ name: names[part.first + offset]!, column: column.name });
		if (column.kind === "category")
			return [
				...column.values.map((equal, i) => ({ ...rule(i), oneIf: { equal } })),
				{ ...rule(column.values.length), oneIf: { noneOf: column.values } },
			];
		if (part.kind === "vector")
			return Array.from({ length: part.width }, (_, i) => ({ ...rule(i), placeInEmbedding: i }));
		const { bounds: clampedTo, fill } = part as Extract<typeof part, { kind: "scaled" }>;
		const scaledTo = rangeOf(clampedTo, scale);
		const texts = column.kind === "yes-no" ? { texts: wordsOf(column) } : {};
		if (fill === undefined) return [{ ...rule(0), clampedTo, scaledTo, ...texts }];
		return [
			{ ...rule(0), clampedTo, scaledTo, ifMissing: fill, ...texts },
			{ ...rule(1), oneIf: "missing" },
		];
	});
	const unit = unitOf(records);
	const derivation = derivationJson(records);
	return {
		...(needsDerivation(records) ? { derivedInputs: inputs } : { inputs }),
		...(derivation && { derivation }),
		outputs: outputNames(model, records),
		outputFunction: OUTPUT_FUNCTION[model.task],
		...(unit === undefined ? {} : { unit }),
	};
}
