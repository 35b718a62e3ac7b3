/** Finds the expressions that release 0.4.0 does not read, so that a member that runs it is named before the job starts. */
import { hasCode } from "#crypto/error.ts";
import { readableColumns } from "#src/data/derivation/compile.ts";
import { withClusterColumns } from "#src/data/features/clusterColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { parseExpression, parseFormula } from "../formula/parse.ts";
import { FACTOR_FUNCTIONS } from "../formula/spellings.ts";
import { isCall, type Syntax } from "../formula/syntax.ts";
import { parseTerm } from "../formula/termNames.ts";
import { tokensOf } from "../formula/tokens.ts";
import { listColumnTexts } from "../recoding/computedColumns.ts";
import type { StudyJob } from "./studyJob.ts";

const RELEASED_FACTORS = [...FACTOR_FUNCTIONS, "relevel"];
const RELEASED_CALCULATIONS = ["I", "log", "log2", "log10", "log1p", "sqrt", "exp", "abs"];
/** A new function is never added here. */
const RELEASED_FUNCTIONS = [
	...RELEASED_FACTORS,
	...RELEASED_CALCULATIONS,
	...["c", "ns", "site", "offset", "strata", "cluster", "Surv"],
];

/** An expression in place of a column shows only once the job has its schema. */
export function hasNewerExpression({ analyses, labels = {}, data: { description } }: StudyJob): boolean {
	const isHeld = description === undefined || "heldBy" in description.features;
	const columns = isHeld
		? undefined
		: readableColumns(withClusterColumns(description)).map(({ name }) => normalText(name));
	const isColumn = (text: string) => columns?.includes(normalText(text)) ?? true;
	if (Object.keys(labels).some((text) => !isColumn(text) && parseTerm(text) !== undefined)) return true;
	return analyses.some((spec) => {
		const { formula, offset } = spec as { readonly formula?: string; readonly offset?: string };
		return (
			!listColumnTexts(spec).every(isColumn) ||
			(formula !== undefined && isNewerText(formula, () => Object.values(parseFormula(formula)))) ||
			(offset !== undefined &&
				!isColumn(offset) &&
				isNewerText(offset, () => [parseExpression(offset, "offset")]))
		);
	});
}

function isNewerText(text: string, parse: () => Syntax[]): boolean {
	try {
		const tokens = tokensOf(text, "formula");
		const isNewer = tokens.some(({ kind, value }, at) => {
			const isCalled = kind === "word" && tokens[at + 1]!.value === "(" && tokens[at + 1]!.kind === "symbol";
			return isCalled ? !RELEASED_FUNCTIONS.includes(value) : kind === "symbol" && value === "[";
		});
		return isNewer || parse().some(hasNewerUse);
	} catch (error) {
		// Building the analysis reports this, with the analysis's name.
		if (hasCode(error, "job.invalid")) return false;
		throw error;
	}
}

/** Finds a released function with new arguments, or a factor inside a calculation. */
function hasNewerUse(node: Syntax): boolean {
	if (node.kind === "group" || node.kind === "unary") return hasNewerUse(node.operand);
	if (node.kind === "binary") {
		const isComparison =
			["==", "!="].includes(node.operator) || (node.operator === "%in%" && isCall(node.right, "c"));
		return (
			(isComparison && isCall(node.left, ...RELEASED_FACTORS)) || [node.left, node.right].some(hasNewerUse)
		);
	}
	if (node.kind !== "call") return false;
	const operands = node.args.map(({ value }) => value);
	if (node.name === "I" && operands.some((operand) => isCall(operand, ...RELEASED_FACTORS))) return true;
	return (
		((FACTOR_FUNCTIONS as readonly string[]).includes(node.name) && operands.length > 1) ||
		operands.some(hasNewerUse)
	);
}
