/** The operators of expressions (data/expressions/README.md) as ONNX nodes, in float64 with NaN for null. */
import { QUOTIENT_LIMIT } from "#src/data/expressions/evaluate.ts";
import type { Operator, Step } from "#src/data/expressions/expression.ts";
import { DOUBLE, INT64 } from "../../engine/onnxProtobuf.ts";
import type { OnnxWriter } from "./onnxWriter.ts";

const ONE_TO_ONE = {
	add: "Add",
	subtract: "Sub",
	multiply: "Mul",
	divide: "Div",
	abs: "Abs",
	floor: "Floor",
	sqrt: "Sqrt",
} as const;

/** All values are float64 [batch, 1]. */
export class ExpressionWriter {
	readonly #writer: OnnxWriter;
	readonly #shape: string;
	readonly #constants = new Map<number, string>();

	/** @param anyColumn a [batch, 1] value */
	constructor(writer: OnnxWriter, anyColumn: string) {
		this.#writer = writer;
		this.#shape = writer.emit("Shape", [anyColumn]);
	}

	/**
	 * Writes an expression and returns its result.
	 * @param columns the codes of the columns that it reads, by name
	 */
	write(steps: readonly Step[], columns: ReadonlyMap<string, string>): string {
		const values: string[] = [];
		for (const step of steps) {
			const value = this.#step(step, values, columns);
			// Replaces an infinity by NaN, and -0 by 0.
			values.push(step.op === "constant" ? value : this.#nullWith(value, value));
		}
		return values.at(-1)!;
	}

	/**
	 * A constant in every row. Runtimes rewrite operators with a scalar operand, such as a product with nearly 1 or
	 * a cube, and that can change the result.
	 */
	constant(value: number): string {
		return this.#constants.getOrInsertComputed(value, () =>
			this.#emit("Expand", this.#writer.doubles([value]), this.#shape),
		);
	}

	#step(step: Step, values: readonly string[], columns: ReadonlyMap<string, string>): string {
		if (step.op === "column") return columns.get(step.name)!;
		if (step.op === "constant") return this.constant(step.value ?? Number.NaN);
		const args = step.args.map((at) => values[at]!);
		return step.op === "lookup" ? this.#lookup(args[0]!, step.table) : this.#operator(step.op, args);
	}

	#operator(op: Operator, args: readonly string[]): string {
		const [a = "", b = "", c = ""] = args;
		switch (op) {
			case "remainder": {
				const size = this.#emit("Abs", this.#emit("Div", a, b));
				const isSmall = this.#emit("Less", size, this.constant(QUOTIENT_LIMIT));
				const dividend = this.#emit("Where", isSmall, a, this.constant(Number.NaN));
				return this.#writer.emit("Mod", [dividend, b], { fmod: 1 });
			}
			case "power":
				return this.#nullWith(this.#emit("Pow", a, b), a, b);
			case "exp":
				return this.#exponential(a);
			case "ln":
				return this.#ln(a);
			case "log10":
				return this.#logarithm(a, 10, Math.LN10);
			case "log2":
				return this.#logarithm(a, 2, Math.LN2);
			case "equal":
				return this.#nullWith(this.#flag("Equal", a, b), a, b);
			case "less":
				return this.#nullWith(this.#flag("Less", a, b), a, b);
			case "and":
				return this.#decidedBy(0, a, b, this.#emit("Mul", a, b));
			case "or":
				return this.#decidedBy(1, a, b, this.#emit("Add", a, b));
			case "isNull":
				return this.#flag("IsNaN", a);
			case "if":
				return this.#emit("Where", this.#emit("Equal", a, this.constant(1)), b, c);
			default:
				return this.#emit(ONE_TO_ONE[op], ...args);
		}
	}

	/** A null code reads one more entry, which is null. */
	#lookup(code: string, table: readonly (number | null)[]): string {
		const entries = this.#writer.doubles([...table, null].map((entry) => entry ?? Number.NaN));
		const listed = this.#emit("Add", code, this.constant(1));
		const place = this.#emit("Where", this.#emit("IsNaN", code), this.constant(table.length), listed);
		return this.#emit("Gather", entries, this.#writer.emit("Cast", [place], { to: INT64 }));
	}

	/** Some runtimes clamp the exponent near 709, so that the result never reaches 0. Large ones are halved. */
	#exponential(value: string): string {
		const root = this.#emit("Exp", this.#emit("Mul", value, this.constant(0.5)));
		const isLarge = this.#emit("Less", this.constant(700), this.#emit("Abs", value));
		return this.#emit("Where", isLarge, this.#emit("Mul", root, root), this.#emit("Exp", value));
	}

	/** Some runtimes raise a subnormal number to the least normal one. Its square root is normal. */
	#ln(value: string): string {
		const half = this.#emit("Log", this.#emit("Sqrt", value));
		const isSubnormal = this.#emit("Less", value, this.constant(2 ** -1022));
		return this.#emit("Where", isSubnormal, this.#emit("Add", half, half), this.#emit("Log", value));
	}

	/** ONNX has only the natural logarithm, and ln(1000) / ln(10) is below 3. Powers of the base are made exact. */
	#logarithm(value: string, base: number, lnOfBase: number): string {
		const ratio = this.#emit("Div", this.#ln(value), this.constant(lnOfBase));
		const whole = this.#emit("Floor", this.#emit("Add", ratio, this.constant(0.5)));
		const isPower = this.#emit("Equal", this.#emit("Pow", this.constant(base), whole), value);
		return this.#emit("Where", isPower, whole, ratio);
	}

	#decidedBy(decisive: number, a: string, b: string, otherwise: string): string {
		const value = this.constant(decisive);
		const isDecided = this.#emit("Or", this.#emit("Equal", a, value), this.#emit("Equal", b, value));
		return this.#emit("Where", isDecided, value, otherwise);
	}

	/** Returns `value`, or NaN where one of `operands` is not finite. */
	#nullWith(value: string, ...operands: string[]): string {
		return operands.reduce((sum, one) => this.#emit("Add", sum, this.#emit("Sub", one, one)), value);
	}

	#flag(test: string, ...args: string[]): string {
		return this.#writer.emit("Cast", [this.#emit(test, ...args)], { to: DOUBLE });
	}

	#emit(operator: string, ...args: string[]): string {
		return this.#writer.emit(operator, args);
	}
}
