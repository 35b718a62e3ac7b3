/** Compiles `ns()`, a natural cubic spline on public knots. */
import type { StudySetting } from "../contract/table.ts";
import { type Numeric, numericOf } from "./numbers.ts";
import { type BasisFunction, naturalBasis } from "./splineBasis.ts";
import { argumentsOf, invalid, isCall, type Syntax, type SyntaxOf, textOf } from "./syntax.ts";
import type { Bounds } from "./types.ts";

export const MAX_SPLINE_DEGREES = 12;
const USAGE = "Write ns(x, df = 3), or ns(x, knots = c(50, 65), Boundary.knots = c(30, 80)).";
/** Stands in for an infinite bound, which usually is that of a logarithm. */
const OPEN_RANGE = 1000;

export interface Spline {
	/** As R prints the call. */
	readonly name: string;
	readonly argument: Syntax;
	readonly x: Numeric;
	/** Ascending, with the boundary knots. Unless the formula or `setting.knots` gives them, they divide the range evenly. */
	readonly knots: readonly number[];
	/** Whether the formula gives the interior knots, and the boundary knots. */
	readonly states: { readonly interior: boolean; readonly boundary: boolean };
	readonly basis: readonly BasisFunction[];
}

/** @throws AlthingError `job.invalid` */
export function splineOf(call: SyntaxOf<"call">, setting: StudySetting): Spline {
	const { argument, df, interior, boundary } = partsOf(call, setting);
	const x = numericOf(argument, setting);
	if (x.type !== "real") throw invalid(argument, "A spline needs a numeric or date column.");
	if (interior !== undefined && boundary === undefined && !x.bounds.every(Number.isFinite))
		throw invalid(call, `${textOf(argument)} has no finite bounds, so give Boundary.knots too. ${USAGE}`);

	const name = textOf(call);
	const [low, high] = boundary ?? finiteRange(x.bounds);
	const even = Array.from({ length: df - 1 }, (_, k) => low + ((high - low) * (k + 1)) / df);
	const knots = setting.knots?.get(name) ?? [low, ...(interior ?? even), high];
	if (!knots.slice(1).every((knot, k) => knot - knots[k]! > 1e-9 * (knots.at(-1)! - knots[0]!)))
		throw invalid(call, `The knots must differ, and lie between the boundary knots ${low} and ${high}.`);

	const states = { interior: interior !== undefined, boundary: boundary !== undefined };
	return { name, argument, x, knots, states, basis: naturalBasis(knots) };
}

function partsOf(call: SyntaxOf<"call">, setting: StudySetting) {
	const named = (name: string) => call.args.find((one) => one.name === name);
	const [knots, ends] = [named("knots"), named("Boundary.knots")];
	const others = { ...call, args: call.args.filter((one) => one !== knots && one !== ends) };
	const [argument, degrees] = argumentsOf(others, knots ? ["x"] : ["x", "df"], USAGE);

	const interior = knots && constantsOf(knots.value, setting);
	const df = interior ? interior.length + 1 : degrees!.kind === "number" ? degrees!.value : Number.NaN;
	if (!Number.isInteger(df) || df < 1 || df > MAX_SPLINE_DEGREES)
		throw invalid(
			call,
			`A spline has 1 to ${MAX_SPLINE_DEGREES} degrees of freedom, one more than its number of interior knots.`,
		);

	const boundary = ends && constantsOf(ends.value, setting);
	if (boundary && boundary.length !== 2) throw invalid(ends.value, `Give two boundary knots. ${USAGE}`);
	return { argument: argument!, df, interior, boundary: boundary as Bounds | undefined };
}

/** Reads a number or a `c()` of numbers, in ascending order. */
function constantsOf(node: Syntax, setting: StudySetting): number[] {
	const values = (isCall(node, "c") ? node.args.map(({ value }) => value) : [node]).map((item) => {
		const [low, high] = numericOf(item, setting).bounds;
		if (low === high && Number.isFinite(low)) return low;
		throw invalid(item, `A knot must be a number. ${USAGE}`);
	});
	return values.sort((one, other) => one - other);
}

function finiteRange([low, high]: Bounds): Bounds {
	return [
		Number.isFinite(low) ? low : Math.min(high, 0) - OPEN_RANGE,
		Number.isFinite(high) ? high : Math.max(low, 0) + OPEN_RANGE,
	];
}

/** Returns the distinct calls of `ns()`, or of `poly()`, among a formula's terms. */
export function splineCalls(node: Syntax, name: "ns" | "poly" = "ns"): SyntaxOf<"call">[] {
	if (isCall(node, name)) return [node];
	if (node.kind === "group" || node.kind === "unary") return splineCalls(node.operand, name);
	if (node.kind !== "binary") return [];
	const calls = [...splineCalls(node.left, name), ...splineCalls(node.right, name)];
	return [...new Map(calls.map((call) => [textOf(call), call])).values()];
}
