/** ONNX nodes that compute the scores of boosted splines from codes, as `computeScores` does. */
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { CLASSIC_DOMAIN, DOUBLE, FLOAT, INT64 } from "#src/learning/engine/onnxProtobuf.ts";
import { writeCyclePlaces, writeNumberBuckets } from "#src/learning/formats/onnx/onnxRichInputs.ts";
import type { OnnxWriter } from "#src/learning/formats/onnx/onnxWriter.ts";
import { writeTreeScores } from "../../trees/formats/onnx.ts";
import { binOf, type ColumnBins } from "../../trees/model/treeModel.ts";
import type { BoostedSplinesModel, Curve, Source, Table, TreeInput } from "../model/model.ts";

/** Stands for NaN among whole numbers. It is not the key of any category, bucket or place in a cycle. */
const NO_KEY = -(2 ** 30);

/** A number among an operator's inputs is a float64 constant. */
type Input = string | number | readonly number[];

/** Unless a method says otherwise, values are float64 [batch, 1] and scores are float64 [batch, outputs]. */
export class ScoreWriter {
	readonly #writer: OnnxWriter;
	readonly #columns: readonly FeatureColumn[];
	readonly #codes: readonly string[];
	readonly #sources = new Map<string, string>();
	#constants = 0;

	/** @param codes of each column, from `writeExactCodes` */
	constructor(writer: OnnxWriter, columns: readonly FeatureColumn[], codes: readonly string[]) {
		this.#writer = writer;
		this.#columns = columns;
		this.#codes = codes;
	}

	/**
	 * @param zeros gives the scores their number of rows, even if the model reads no column
	 * @throws AlthingError `learning.not_finite`
	 */
	write(model: BoostedSplinesModel, zeros: string): string {
		const terms = [
			...model.curves.map((curve) => this.#curve(curve)),
			...model.tables.map((table) => this.#table(table)),
			...(model.trees.length === 0 ? [] : [this.#trees(model, zeros)]),
		];
		return terms.reduce(
			(sum, term) => this.#emit("Add", sum, term),
			this.#emit("Add", zeros, model.intercept),
		);
	}

	/**
	 * A curve is its score at the first knot, plus each segment's rise times the part of the segment that lies below
	 * the value. Those parts are between 0 and 1, so no precision is lost however far apart the knots are.
	 */
	#curve({ column, knots, scores, missing }: Curve): string {
		const outputs = missing.length;
		const value = this.#source({ column, reads: "value" });
		const isMissing = this.#emit("IsNaN", this.#cast(value, FLOAT));
		const starts = knots.slice(0, -1);
		const widths = starts.map((start, i) => knots[i + 1]! - start);
		const passed = this.#emit("Sub", this.#emit("Where", isMissing, knots[0]!, value), starts);
		const parts = this.#emit("Min", this.#emit("Max", this.#emit("Div", passed, widths), 0), 1);

		const rises = scores.slice(outputs).map((score, i) => score - scores[i]!);
		const risen = this.#emit("MatMul", parts, this.#matrix(rises, outputs));
		return this.#emit("Where", isMissing, missing, this.#emit("Add", risen, scores.slice(0, outputs)));
	}

	#table({ keys, scores, other, fades, ...source }: Table): string {
		const code = this.#codes[source.column]!;
		const nearest = fades && this.#emit("Round", code);
		const key = nearest ? writeNumberBuckets(this.#writer, nearest) : this.#source(source);
		const rows = this.#emit("Reshape", this.#findKey(key, keys), this.#integers([-1]));
		const found = this.#emit("Gather", this.#matrix([...scores, ...other], other.length), rows);
		if (nearest === undefined) return found;

		// The other values of such a table have the score 0, so their weight only needs to be finite.
		const distance = this.#emit("Abs", this.#emit("Sub", code, nearest));
		const weight = this.#emit("Sub", 1, this.#emit("Mul", distance, 2));
		return this.#emit(
			"Mul",
			found,
			this.#emit("Where", this.#emit("IsNaN", this.#cast(weight, FLOAT)), 0, weight),
		);
	}

	#trees({ intercept, inputs, bins, trees }: BoostedSplinesModel, zeros: string): string {
		const values = inputs.map((input, at) => this.#treeInput(input, bins[at]!));
		const codes = this.#writer.emit("Concat", values.length === 0 ? [this.#cast(zeros, FLOAT)] : values, {
			axis: 1,
		});
		const ensemble = { bins, intercept: intercept.map(() => 0), terms: [], trees };
		return this.#cast(writeTreeScores(this.#writer, codes, ensemble), DOUBLE);
	}

	/** Returns float32 [batch, 1]: an ordered input's value, or the index of a categorical input's bin. */
	#treeInput({ lookup, ...source }: TreeInput, bins: ColumnBins): string {
		if (lookup === undefined) return this.#cast(this.#source(source), FLOAT);
		const codes = [...lookup.codes, Number.NaN];
		const values = bins.kind === "category" ? codes.map((code) => binOf(bins, code)) : codes;
		return this.#emit(
			"Gather",
			this.#writer.floats(values),
			this.#findKey(this.#source(source), lookup.keys),
		);
	}

	/** Returns int64 [batch, 1]: the index of a key among the keys, or else their number. */
	#findKey(key: string, keys: readonly number[]): string {
		const isWhole = this.#emit("Equal", key, this.#emit("Floor", key));
		const whole = this.#cast(this.#emit("Where", isWhole, key, NO_KEY), INT64);
		// The operator needs at least one key.
		const attributes = {
			keys_int64s: [...keys, NO_KEY],
			values_int64s: [...keys.keys(), keys.length],
			default_int64: keys.length,
		};
		return this.#writer.emit("LabelEncoder", [whole], attributes, undefined, CLASSIC_DOMAIN);
	}

	/** Returns what `readSource` does. */
	#source(source: Source): string {
		const name = `${source.column} ${source.reads}`;
		return this.#sources.getOrInsertComputed(name, () => this.#read(source));
	}

	#read({ column, reads }: Source): string {
		const code = this.#codes[column]!;
		if (reads === "value") return this.#cast(this.#cast(code, FLOAT), DOUBLE);
		if (reads === "bucket") return writeNumberBuckets(this.#writer, code);
		if (reads !== "category") return writeCyclePlaces(this.#writer, reads, code);

		// If the graph computes no buckets, its code for an unlisted value is -1, which here means a missing one.
		const described = this.#columns[column]!;
		const hasCodes = described.kind === "category" && described.codes === true;
		const present = hasCodes ? this.#emit("Where", this.#emit("Equal", code, -1), NO_KEY, code) : code;
		return this.#emit("Where", this.#emit("IsNaN", this.#cast(code, FLOAT)), -1, present);
	}

	#matrix(values: readonly number[], columns: number): string {
		return this.#emit("Reshape", values, this.#integers([values.length / columns, columns]));
	}

	#integers(values: readonly number[]): string {
		this.#constants += 1;
		return this.#writer.integers(`splines.shape${this.#constants}`, values);
	}

	#cast(value: string, to: number): string {
		return this.#writer.emit("Cast", [value], { to });
	}

	#emit(operator: string, ...inputs: Input[]): string {
		const names = inputs.map((input) =>
			typeof input === "string" ? input : this.#writer.doubles([input].flat()),
		);
		return this.#writer.emit(operator, names);
	}
}
