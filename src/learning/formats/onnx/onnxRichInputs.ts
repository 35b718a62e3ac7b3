/**
 * ONNX nodes for the inputs of a timestamp, and of a column with `codes`, `hashed` or `spacing`. They compute what
 * data/features/featureEncoder.ts does, from the same float64 codes and with standard operators alone.
 */
import { checkExpression } from "#src/data/expressions/check.ts";
import { BUCKET_BITS, bucketOfText, NUMBER_MODULUS, unlistedCode } from "#src/data/features/buckets.ts";
import type { CategoryColumn, Features } from "#src/data/features/featureColumns.ts";
import {
	type Cycle,
	type FeatureEncoder,
	rangeOf,
	roundsCodes,
	type ScaledInputs,
} from "#src/data/features/featureEncoder.ts";
import { LINEAR_BELOW } from "#src/data/features/logarithm.ts";
import type { CycleName } from "#src/data/features/timestamps.ts";
import { FLOAT, INT64 } from "../../engine/onnxProtobuf.ts";
import { ExpressionWriter } from "./onnxExpressions.ts";
import type { OnnxWriter } from "./onnxWriter.ts";

/** What the function of a cycle's name gives at each of its places. */
const PLACE_VALUES = {
	hour: (place: number) => place,
	weekday: (place: number) => (place + 1) % 7,
	month: (place: number) => place + 1,
};

/**
 * Writes all inputs of one column.
 * @param place the column's index in the schema
 * @param codes float64 [batch, 1]
 * @returns float32 [batch, the column's inputs]. A cell that training would reject gives NaN.
 */
export function writeRichInputs(
	writer: OnnxWriter,
	{ columns, layout, scale }: FeatureEncoder,
	place: number,
	codes: string,
): string {
	const [column, part] = [columns[place]!, layout[place]!];
	const nodes = new InputNodes(writer, codes);
	const blocks =
		column.kind === "category"
			? [nodes.oneHot(column), ...(column.codes ? [nodes.categoryBits(column)] : [])]
			: [
					...nodes.scaled(part as ScaledInputs, scale),
					...(part.cycles ?? []).map((cycle) => nodes.cycle(cycle)),
					...(part.firstBit === undefined ? [] : [nodes.numberBits(roundsCodes(column))]),
				];
	const floats = blocks.map((block) => writer.emit("Cast", [block], { to: FLOAT }));
	return writer.emit("Concat", floats, { axis: 1 });
}

/**
 * Writes each timestamp's place in a cycle, as `placeInCycle` gives it.
 * @param codes float64 [batch, 1], like the result. NaN gives NaN
 */
export function writeCyclePlaces(writer: OnnxWriter, name: CycleName, codes: string): string {
	return new InputNodes(writer, codes).cyclePlace(name);
}

/**
 * Writes each number's bucket, as `bucketOfNumber` gives it, and NaN where it has none.
 * @param codes float64 [batch, 1], like the result
 */
export function writeNumberBuckets(writer: OnnxWriter, codes: string): string {
	return new InputNodes(writer, codes).numberBucket();
}

/** A number among an operator's inputs is a float64 constant. */
type Input = string | number | readonly number[];

class InputNodes {
	readonly #writer: OnnxWriter;
	readonly #codes: string;

	constructor(writer: OnnxWriter, codes: string) {
		this.#writer = writer;
		this.#codes = codes;
	}

	oneHot({ values }: CategoryColumn): string {
		return this.#emit("Equal", this.#listedIndex(values.length), [...values.keys(), values.length]);
	}

	/** The scaled value, followed by the missing indicator if there is one. */
	scaled(part: ScaledInputs, scale: Features["scale"]): string[] {
		const { bounds, fill } = part;
		const isMissing = this.#emit("IsNaN", this.#codes);
		const position = this.#position(part);
		const filled = fill === undefined ? position : this.#emit("Where", isMissing, fill, position);
		const clamped = this.#emit("Max", this.#emit("Min", filled, bounds[1]), bounds[0]);
		const [low, high] = rangeOf(bounds, scale);
		const unit = this.#emit("Div", this.#emit("Sub", clamped, bounds[0]), bounds[1] - bounds[0]);
		const value = scale === "none" ? clamped : this.#emit("Add", this.#emit("Mul", unit, high - low), low);
		// The added term is zero for a finite number. It is needed because runtimes differ in how they clamp NaN.
		const checked = this.#emit("Add", value, this.#emit("Sub", filled, filled));
		return fill === undefined ? [checked] : [checked, isMissing];
	}

	cycle({ name, size }: Cycle): string {
		const places = Array.from({ length: size }, (_, place) => PLACE_VALUES[name](place));
		return this.#emit("Equal", this.#cycleValue(name), places);
	}

	/** Inverts {@link PLACE_VALUES}. */
	cyclePlace(name: CycleName): string {
		const value = this.#cycleValue(name);
		if (name === "weekday") return this.#remainder(this.#emit("Add", value, 6), 7);
		return name === "month" ? this.#emit("Sub", value, 1) : value;
	}

	#cycleValue(name: CycleName): string {
		const { steps } = checkExpression(`${name}(t)`, new Map([["t", { kind: "timestamp" }]]));
		return new ExpressionWriter(this.#writer, this.#codes).write(steps, new Map([["t", this.#codes]]));
	}

	categoryBits({ values }: CategoryColumn): string {
		const index = this.#writer.emit("Cast", [this.#listedIndex(values.length)], { to: INT64 });
		const listed = this.#emit("Gather", [...values.map(bucketOfText), -1], index);
		const isUnlisted = this.#emit("Less", this.#codes, -1);
		const bucket = this.#emit("Where", isUnlisted, this.#emit("Sub", unlistedCode(0), this.#codes), listed);
		return this.#bits(bucket, this.#emit("Greater", bucket, -1));
	}

	numberBits(isRounded: boolean): string {
		const codes = isRounded ? this.#emit("Floor", this.#emit("Add", this.#codes, 0.5)) : this.#codes;
		const { bucket, isWhole } = this.#numberParts(codes);
		return this.#bits(bucket, isWhole);
	}

	numberBucket(): string {
		const { bucket, isWhole } = this.#numberParts(this.#codes);
		return this.#emit("Where", isWhole, bucket, Number.NaN);
	}

	#numberParts(codes: string): { bucket: string; isWhole: string } {
		const fraction = this.#emit("Sub", codes, this.#emit("Floor", codes));
		const positive = this.#emit("Add", this.#remainder(codes, NUMBER_MODULUS), NUMBER_MODULUS);
		return { bucket: this.#remainder(positive, NUMBER_MODULUS), isWhole: this.#emit("Equal", fraction, 0) };
	}

	#bits(bucket: string, hasBucket: string): string {
		const powers = Array.from({ length: BUCKET_BITS }, (_, bit) => 2 ** bit);
		const bits = this.#remainder(this.#emit("Floor", this.#emit("Div", bucket, powers)), 2);
		return this.#emit("Where", hasBucket, this.#emit("Sub", this.#emit("Add", bits, bits), 1), 0);
	}

	/** The index in the list, or `other` for a missing or unlisted value. */
	#listedIndex(other: number): string {
		return this.#emit("Where", this.#emit("Greater", this.#codes, -1), this.#codes, other);
	}

	#position({ cycles, isLogarithmic }: ScaledInputs): string {
		const codes = this.#codes;
		if (cycles !== undefined) return this.#emit("Floor", codes);
		if (!isLogarithmic) return codes;
		const size = this.#emit("Add", this.#emit("Div", this.#emit("Abs", codes), LINEAR_BELOW), 1);
		const doublings = this.#emit("Div", this.#emit("Log", size), Math.LN2);
		const signed = this.#emit("Mul", this.#emit("Sign", codes), doublings);
		return this.#emit("Add", signed, this.#emit("Sub", codes, codes));
	}

	#remainder(dividend: string, divisor: number): string {
		return this.#writer.emit("Mod", [dividend, this.#writer.doubles([divisor])], { fmod: 1 });
	}

	#emit(operator: string, ...inputs: Input[]): string {
		const names = inputs.map((input) =>
			typeof input === "string" ? input : this.#writer.doubles([input].flat()),
		);
		return this.#writer.emit(operator, names);
	}
}
