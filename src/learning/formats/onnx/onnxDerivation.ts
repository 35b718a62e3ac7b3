/** ONNX nodes that compute a model's features from the registered columns (data/derivation/modelInputs.ts). */

import type { Computation } from "#src/data/derivation/modelInputs.ts";
import type { ReadColumn } from "#src/data/features/cellCodes.ts";
import { MAX_DERIVED_MAGNITUDE } from "#src/data/features/derivationKeys.ts";
import { cannotEmbed, isEmbedded } from "#src/data/features/embeddedColumns.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { mayBeMissing } from "#src/data/features/featureColumns.ts";
import { FLOAT } from "../../engine/onnxProtobuf.ts";
import { writeExactCells } from "./onnxCells.ts";
import { ExpressionWriter } from "./onnxExpressions.ts";
import type { OnnxWriter } from "./onnxWriter.ts";

export interface FeatureCodes {
	/** Writes a feature's codes minus `offset`, in the form that `writeCells` gives. */
	readonly write: (column: FeatureColumn, offset?: number) => string;
	/** Writes a feature's codes in the form that `writeExactCells` gives. Call only one of the two for a feature. */
	readonly writeExact: (column: FeatureColumn) => string;
	/** float32 [batch, 1]: NaN for a record that training would reject, and 0 otherwise. Set if features can hide that. */
	readonly nanIfUnfit?: string;
}

/**
 * Writes the derived columns. The graph's inputs are those of the computation, with numbers in float64.
 * @param buckets of the inputs that need them, by name
 */
export function writeDerivation(
	writer: OnnxWriter,
	{ inputs: all, derived }: Computation,
	buckets: ReadonlyMap<string, string>,
): FeatureCodes {
	const inputs = all.filter((column) => !isEmbedded(column));
	if (inputs.length === 0) throw cannotEmbed("An ONNX file with constant columns", all[0]!);
	const codes = new Map(
		inputs.map((column) => [column.name, writeExactCells(writer, column, buckets.get(column.name))]),
	);
	const expressions = new ExpressionWriter(writer, inputs[0]!.name);
	for (const [name, { steps }] of derived) codes.set(name, expressions.write(steps, codes));
	const derivedNames = new Set(derived.map(([name]) => name));
	const float32 = (value: string) => writer.emit("Cast", [value], { to: FLOAT });
	const write = (column: FeatureColumn, offset = 0): string => {
		const code = codes.get(column.name)!;
		if (column.kind === "category") {
			const isListed = writer.emit("Greater", [code, expressions.constant(-1)]);
			return float32(writer.emit("Where", [isListed, code, expressions.constant(column.values.length)]));
		}
		const shifted = offset === 0 ? code : writer.emit("Sub", [code, expressions.constant(offset)]);
		if (!derivedNames.has(column.name)) return float32(shifted);
		return float32(writer.clamp(shifted, [-MAX_DERIVED_MAGNITUDE, MAX_DERIVED_MAGNITUDE], "doubles"));
	};
	const zeros = inputs.map((column) => zeroIfFit(writer, column, float32(codes.get(column.name)!)));
	return { write, writeExact: ({ name }) => codes.get(name)!, nanIfUnfit: writer.emit("Sum", zeros) };
}

/** Returns float32 [batch, 1]: NaN where training would reject a float32 code, and 0 otherwise. */
export function zeroIfFit(writer: OnnxWriter, column: ReadColumn, code: string): string {
	const filled = mayBeMissing(column)
		? writer.emit("Where", [writer.emit("IsNaN", [code]), writer.floats([0]), code])
		: code;
	return writer.emit("Sub", [filled, filled]);
}
