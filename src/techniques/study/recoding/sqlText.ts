/** Writes a compiled expression of a formula in the SQL of cohorts and derived columns, which is what a job signs. */

import { checkLength } from "#src/data/expressions/limits.ts";
import { quotedName, quotedText } from "#src/data/expressions/syntax.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";

type Call = Extract<Expression, { call: string }>;

const DAY_MS = 86_400_000;
const COMPARISONS = new Map([
	["==", "="],
	["!=", "<>"],
	...["<", "<=", ">", ">="].map((operator) => [operator, operator] as const),
]);
const CONDITIONS = [...COMPARISONS.keys(), "&", "|", "%in%", "is.na"];
const FUNCTIONS = new Map([
	["log", "ln"],
	["^", "power"],
	["pmin", "least"],
	["pmax", "greatest"],
]);

function isCallOf(expression: Expression, ...names: string[]): expression is Call {
	return typeof expression === "object" && "call" in expression && names.includes(expression.call);
}

/** Joins conditions, and leaves out the constants that decide nothing. */
function join(operator: "and" | "or", conditions: readonly string[]): string {
	const [neutral, deciding] = operator === "and" ? ["true", "false"] : ["false", "true"];
	if (conditions.includes(deciding)) return deciding;
	const kept = conditions.filter((one) => one !== neutral);
	return kept.length === 0 ? neutral : limitLength(`(${kept.join(` ${operator} `)})`);
}

/** Some forms repeat an operand, so nesting could make the text grow exponentially. */
function limitLength(text: string): string {
	checkLength(text, "characters in SQL");
	return text;
}

export class SqlWriter {
	readonly #setting: StudySetting;

	constructor(setting: StudySetting) {
		this.#setting = setting;
	}

	/** @param code computes the index of a level */
	writeFactor(code: Expression, levels: readonly string[]): string {
		return this.#writeCases(code, levels.map(quotedText));
	}

	/** @param expression is 0 or 1 */
	writeCondition(expression: Expression): string {
		if (typeof expression === "number") return String(expression !== 0);
		if ("column" in expression && this.#findColumn(expression)?.kind === "yes-no")
			return quotedName(expression.column);
		if (!isCallOf(expression, ...CONDITIONS)) return `(${this.writeNumber(expression)} <> 0)`;

		const { call, of } = expression;
		const [first, ...others] = of as [Expression, ...Expression[]];
		if (call === "&" || call === "|")
			return join(
				call === "&" ? "and" : "or",
				of.map((one) => this.writeCondition(one)),
			);
		if (call === "is.na") return `(${this.#writeValue(first)} is null)`;
		if (call === "==" && first === 0 && this.#isCondition(others[0]!))
			return `(not ${this.writeCondition(others[0]!)})`;
		if (call === "%in%") return `(${this.#writeMembership(first, others)} is true)`;

		const [second] = others as [Expression];
		const [code, level] = typeof first === "number" ? [second, first] : [first, second];
		const count = this.#countLevels(code);
		if (count !== undefined && typeof level === "number" && (call === "==" || call === "!=")) {
			const holds = this.#writeAmong(code, [level]);
			const exact =
				typeof code === "object" && "column" in code ? holds : this.#writeKnown(code, count, holds);
			return call === "==" ? exact : `(not ${exact})`;
		}
		const [left, right] = this.#writeOperands(first, second);
		return limitLength(`(${left} ${COMPARISONS.get(call)} ${right})`);
	}

	writeNumber(expression: Expression): string {
		if (typeof expression === "number") return `(${expression})`;
		if ("spline" in expression)
			throw refuseJob(
				"A spline cannot be used in a condition or a derived column, because it has several columns. Write it directly in the model's formula, as in y ~ ns(age, 3).",
			);
		if (this.#isCondition(expression)) return `cast(${this.writeCondition(expression)} as integer)`;

		const count = isCallOf(expression, "ifelse") ? undefined : this.#countLevels(expression);
		if (count !== undefined)
			return this.#writeCases(
				expression,
				Array.from({ length: count }, (_, at) => String(at)),
			);
		if ("column" in expression) {
			const name = quotedName(expression.column);
			return this.#isDate(expression) ? `(${name} - date '1970-01-01')` : name;
		}
		return limitLength(this.#writeCall(expression));
	}

	#writeCall({ call, of }: Call): string {
		const [first, second] = of as [Expression, Expression];
		if (call === "-" && this.#isDate(first) && this.#isDate(second))
			return `(${of.map((one) => this.#writeValue(one)).join(" - ")})`;
		if (call === "ifelse") {
			const [test, yes, no] = [
				this.writeCondition(first),
				...of.slice(1).map((one) => this.writeNumber(one)),
			];
			return isCallOf(first, "%in%", "is.na")
				? `if(${test}, ${yes}, ${no})`
				: `(case when ${test} then ${yes} when not ${test} then ${no} end)`;
		}

		const operands = of.map((one) => this.writeNumber(one));
		if (["+", "-", "*", "/"].includes(call)) return `(${operands.join(` ${call} `)})`;
		if (call === "log1p") return `ln(1 + ${operands[0]})`;
		const text = `${FUNCTIONS.get(call) ?? call}(${operands.join(", ")})`;
		if (call !== "pmin" && call !== "pmax") return text;
		// SQL's least and greatest ignore a missing value.
		const known = operands.filter((_, at) => typeof of[at] !== "number").map((one) => `(${one} is not null)`);
		return `(case when ${join("and", known)} then ${text} end)`;
	}

	/** Writes a column as it is, whatever its type. */
	#writeValue(expression: Expression): string {
		return typeof expression === "object" && "column" in expression
			? quotedName(expression.column)
			: this.writeNumber(expression);
	}

	/** Writes a date that is compared with a whole number of days as a date. */
	#writeOperands(first: Expression, second: Expression): [string, string] {
		if (this.#isDate(first) && this.#isDate(second))
			return [this.#writeValue(first), this.#writeValue(second)];
		const isDay = typeof second === "number" && Number.isInteger(second) && Math.abs(second) < 700_000;
		if (!this.#isDate(first) || !isDay) return [this.writeNumber(first), this.writeNumber(second)];
		return [this.#writeValue(first), `date '${new Date(second * DAY_MS).toISOString().slice(0, 10)}'`];
	}

	#writeMembership(subject: Expression, items: readonly Expression[]): string {
		const isLevels =
			this.#countLevels(subject) !== undefined && items.every((item) => typeof item === "number");
		if (isLevels) return this.#writeAmong(subject, items as number[]);
		if (this.#isCondition(subject) && items.join() === "1") return this.writeCondition(subject);
		return limitLength(
			`(${this.writeNumber(subject)} in (${items.map((item) => this.writeNumber(item)).join(", ")}))`,
		);
	}

	/** Makes a test of levels null where the factor is missing. */
	#writeKnown(code: Expression, count: number, holds: string): string {
		return limitLength(
			`(case when ${this.#writeAmong(code, [...Array(count).keys()])} then ${holds} is true end)`,
		);
	}

	#writeCases(code: Expression, results: readonly string[]): string {
		if (results.length === 0) return "null";
		const cases = results.map((result, level) => `when ${this.#writeAmong(code, [level])} then ${result}`);
		return limitLength(`(case ${cases.join(" ")} end)`);
	}

	/** Returns a condition that is true exactly where the code is one of these. Elsewhere it is false or null. */
	#writeAmong(code: Expression, listed: readonly number[]): string {
		// A branch of ifelse() may have only the first of the result's levels.
		const count = this.#isCondition(code) ? 2 : this.#countLevels(code);
		const wanted = listed.filter((level) => count === undefined || level < count);
		if (wanted.length === 0) return "false";
		if (typeof code === "number") return String(wanted.includes(code));
		if (this.#isCondition(code)) {
			const holds = this.writeCondition(code);
			return join(
				"or",
				wanted.map((value) => (value === 1 ? holds : `(not ${holds})`)),
			);
		}
		if ("column" in code && code.levels !== undefined) {
			const isText = this.#findColumn(code)?.kind === "category";
			const levels = wanted.map((level) => (isText ? quotedText(code.levels![level]!) : code.levels![level]));
			return `(${quotedName(code.column)} ${levels.length === 1 ? `= ${levels[0]}` : `in (${levels.join(", ")})`})`;
		}

		const { call, of } = code as Call;
		const [first, ...others] = of as [Expression, ...Expression[]];
		if (call === "lookup")
			return this.#writeAmong(
				first,
				[...others.keys()].filter((old) => wanted.includes(others[old] as number)),
			);
		if (call === "cut")
			return join(
				"or",
				wanted.map((level) => this.#writeInterval(first, others as number[], level)),
			);
		const test = this.writeCondition(first);
		const [yes, no] = others.map((result) => this.#writeAmong(result, wanted));
		return join("or", [join("and", [test, yes!]), join("and", [`(not ${test})`, no!])]);
	}

	#writeInterval(
		x: Expression,
		[isRightClosed, includesEnd, ...breaks]: readonly number[],
		level: number,
	): string {
		const hasStart = !isRightClosed || (includesEnd && level === 0);
		const hasEnd = isRightClosed || (includesEnd && level === breaks.length - 2);
		const tests = [hasStart ? ">=" : ">", hasEnd ? "<=" : "<"].flatMap((call, side) => {
			const end = breaks[level + side]!;
			return Math.abs(end) === Number.MAX_VALUE ? [] : this.writeCondition({ call, of: [x, end] });
		});
		return tests.length > 0 ? join("and", tests) : `(${this.writeNumber(x)} is not null)`;
	}

	/** Returns undefined unless the expression is the index of a level. */
	#countLevels(expression: Expression): number | undefined {
		if (typeof expression === "number" || "spline" in expression) return undefined;
		if ("column" in expression) return expression.levels?.length;
		const { call, of } = expression;
		if (call === "cut") return of.length - 4;
		return call === "lookup" ? Math.max(...(of.slice(1) as number[])) + 1 : undefined;
	}

	#isCondition(expression: Expression): boolean {
		if (typeof expression === "number") return false;
		return "column" in expression
			? this.#findColumn(expression)?.kind === "yes-no"
			: isCallOf(expression, ...CONDITIONS);
	}

	#isDate(expression: Expression): boolean {
		return (
			typeof expression === "object" &&
			"column" in expression &&
			this.#findColumn(expression)?.kind === "date"
		);
	}

	#findColumn({ column: name }: { readonly column: string }) {
		const column = findColumn(this.#setting, name);
		if (column?.kind !== "category" || !column.hashed) return column;
		throw refuseJob(`"${name}" is hashed, so compare it in SQL, as in ${quotedName(name)} = 'value'.`);
	}
}
