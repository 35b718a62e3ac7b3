/** Reads `ifelse()` and `case_when()`, and chooses among their results by row. */
import type { Expression } from "../contract/modelTerms.ts";
import { argumentsOf, invalid, type Syntax, type SyntaxOf } from "./syntax.ts";

const MAX_BRANCHES = 40;
const CASE_USAGE = 'Write case_when(age < 50 ~ "young", age < 70 ~ "middle", .default = "old").';

/** An expression that is missing in every row. */
export const MISSING: Expression = { call: "lookup", of: [0, -1] };

export interface Branches {
	readonly conditions: readonly Syntax[];
	/** One for each condition, and a last one for the rows that meet none. */
	readonly results: readonly Syntax[];
	/** Whether a missing condition counts as false. Otherwise it makes the result missing. */
	readonly skipsMissing: boolean;
}

/** @throws AlthingError `job.invalid` */
export function readBranches(call: SyntaxOf<"call">): Branches {
	if (call.name !== "case_when") {
		const parameters = call.name === "ifelse" ? ["test", "yes", "no"] : ["condition", "true", "false"];
		const [condition, ...results] = argumentsOf(call, parameters, `Write ${call.name}(condition, yes, no).`);
		return { conditions: [condition!], results, skipsMissing: false };
	}

	const otherwise = call.args.find(({ name }) => name === ".default");
	const cases = call.args
		.filter((one) => one !== otherwise)
		.map(({ name, value }) => {
			if (name === undefined && value.kind === "binary" && value.operator === "~") return value;
			throw invalid(value, CASE_USAGE);
		});
	if (cases.length === 0 || cases.length > MAX_BRANCHES)
		throw invalid(call, `case_when() takes 1 to ${MAX_BRANCHES} conditions. ${CASE_USAGE}`);
	const missing: Syntax = { key: call.key, position: call.position, kind: "number", value: Number.NaN };
	return {
		conditions: cases.map(({ left }) => left),
		results: [...cases.map(({ right }) => right), otherwise?.value ?? missing],
		skipsMissing: true,
	};
}

/** Returns each row's result. The arguments are the values of {@link Branches}. */
export function chooseResults(
	conditions: readonly Float64Array[],
	results: readonly Float64Array[],
	skipsMissing: boolean,
): Float64Array {
	return results.at(-1)!.map((otherwise, row) => {
		for (let at = 0; at < conditions.length; at++) {
			const holds = conditions[at]![row]!;
			if (holds) return results[at]![row]!;
			if (Number.isNaN(holds) && !skipsMissing) return holds;
		}
		return otherwise;
	});
}

/** Describes what {@link chooseResults} computes. */
export function describeChoice(
	conditions: readonly Expression[],
	results: readonly Expression[],
	skipsMissing: boolean,
): Expression {
	return conditions.reduceRight<Expression>((otherwise, condition, at) => {
		const test = skipsMissing ? { call: "%in%", of: [condition, 1] } : condition;
		return { call: "ifelse", of: [test, results[at]!, otherwise] };
	}, results.at(-1)!);
}
