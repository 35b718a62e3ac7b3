/** Builds the steps of an expression, and spells SQL's numeric and logical functions in the few operators. */
import type { Operator, Step } from "./expression.ts";
import { type ListedValues, MAX_STEPS, tooLarge } from "./limits.ts";

/** A step in a {@link StepList}, or a constant. */
export type Term = { readonly at: number } | number | null;

/** Equal steps are stored once, so that a form that repeats an operand cannot double the work per level. */
export class StepList {
	readonly #steps: Step[] = [];
	readonly #positions = new Map<string, number>();
	readonly #listed: ListedValues;
	readonly #maxSteps: number;

	constructor(listed: ListedValues, maxSteps = MAX_STEPS) {
		this.#listed = listed;
		this.#maxSteps = maxSteps;
	}

	/** Counts a pass over a category's list toward the limit. */
	countListed(values: number): void {
		this.#listed.count(values);
	}

	column(name: string): Term {
		return { at: this.#add({ op: "column", name }) };
	}

	/** @param table the result for an unlisted value, then for each listed one */
	lookup(category: Term, table: readonly (number | null)[]): Term {
		this.countListed(table.length - 1);
		return { at: this.#add({ op: "lookup", args: [this.#positionOf(category)], table }) };
	}

	apply(op: Operator, ...args: Term[]): Term {
		return { at: this.#add({ op, args: args.map((arg) => this.#positionOf(arg)) }) };
	}

	not(condition: Term): Term {
		return this.apply("subtract", 1, condition);
	}

	negated(value: Term): Term {
		return typeof value === "number" ? 0 - value : this.apply("subtract", 0, value);
	}

	sign(value: Term): Term {
		return this.apply("subtract", this.apply("less", 0, value), this.apply("less", value, 0));
	}

	/** Rounds halves away from zero. floor(x + 0.5) would round 0.49999999999999994 up. */
	rounded(value: Term): Term {
		const size = this.apply("abs", value);
		const whole = this.apply("floor", size);
		const roundsUp = this.not(this.apply("less", this.apply("subtract", size, whole), 0.5));
		return this.apply("multiply", this.sign(value), this.apply("add", whole, roundsUp));
	}

	quotient(dividend: Term, divisor: number): Term {
		return this.apply("floor", this.apply("divide", dividend, divisor));
	}

	sum(...terms: Term[]): Term {
		return terms.reduce((total, term) => this.apply("add", total, term));
	}

	coalesce(value: Term, fallback: Term): Term {
		return this.apply("if", this.apply("isNull", value), fallback, value);
	}

	/** Returns the steps that `result` needs, renumbered, with `result` last. */
	finish(result: Term): Step[] {
		const last = this.#positionOf(result);
		const needed = new Set([last]);
		for (let at = last; at >= 0; at--) {
			const step = this.#steps[at]!;
			if (needed.has(at) && "args" in step) for (const arg of step.args) needed.add(arg);
		}
		const kept = [...needed].sort((a, b) => a - b);
		const moved = new Map(kept.map((from, to) => [from, to]));
		return kept.map((at) => {
			const step = this.#steps[at]!;
			if (step.op === "lookup") return { ...step, args: [moved.get(step.args[0])!] };
			return "args" in step ? { ...step, args: step.args.map((arg) => moved.get(arg)!) } : step;
		});
	}

	#positionOf(term: Term): number {
		return term === null || typeof term === "number" ? this.#add({ op: "constant", value: term }) : term.at;
	}

	#add(step: Step): number {
		const key = JSON.stringify(step);
		const known = this.#positions.get(key);
		if (known !== undefined) return known;
		if (this.#steps.length === this.#maxSteps) throw tooLarge(this.#maxSteps, "operations per row");
		this.#positions.set(key, this.#steps.length);
		return this.#steps.push(step) - 1;
	}
}
