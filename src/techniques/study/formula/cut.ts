/** Compiles `cut()`, which groups a number between written breaks. Its levels have the names that R gives them. */
import type { StudySetting } from "../contract/table.ts";
import { MAX_LEVELS } from "./columns.ts";
import { type Factor, relabel } from "./factors.ts";
import { readFlag, readNumbers, readTexts } from "./literals.ts";
import type { Described } from "./numbers.ts";
import { invalid, matchArguments, type Syntax, type SyntaxOf, textOf } from "./syntax.ts";

const USAGE =
	'Write cut(age, c(0, 50, 70, Inf)), and optionally labels = c("young", "middle", "old"), right = FALSE or include.lowest = TRUE.';
const R_PARAMETERS = ["x", "breaks", "labels", "include.lowest", "right", "dig.lab"];
const PANDAS_PARAMETERS = ["x", "bins", "right", "labels", "include_lowest"];
const USUAL_DIGITS = 3;
const MAX_DIGITS = 12;

interface Intervals {
	/** Ascending. */
	readonly breaks: readonly number[];
	/** Whether an interval includes its upper end, and not its lower one. */
	readonly isRightClosed: boolean;
	/** Whether the interval at the open end includes that end too. */
	readonly includesEnd: boolean;
}

/** @throws AlthingError `job.invalid` */
export function compileCut(
	call: SyntaxOf<"call">,
	setting: StudySetting,
	compileNumber: (node: Syntax) => Described,
): Factor {
	const isPandas = call.name === "pd.cut";
	const parameters = isPandas ? PANDAS_PARAMETERS : R_PARAMETERS;
	const matched = matchArguments(call, parameters, 2, USAGE);
	const argument = (name: string) => matched[parameters.indexOf(name)];

	const isRightClosed = readFlag(argument("right"), true);
	// In pandas, the flag only ever closes the lowest end.
	const includesEnd = isPandas
		? readFlag(argument("include_lowest"), false) && isRightClosed
		: readFlag(argument("include.lowest"), false);
	const intervals = { breaks: readBreaks(matched[1]!, setting), isRightClosed, includesEnd };

	const x = compileNumber(matched[0]!);
	// JSON has no infinity.
	const ends = intervals.breaks.map((end) => Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, end)));
	const factor: Factor = {
		name: textOf(call),
		levels: nameIntervals(intervals, readDigits(argument("dig.lab"))),
		values: (table) => x.values(table).map((value) => findInterval(value, intervals)),
		code: { call: "cut", of: [x.expression, Number(isRightClosed), Number(includesEnd), ...ends] },
	};

	const written = argument("labels");
	if (written === undefined) return factor;
	const labels = written.kind === "logical" ? [] : readTexts(written, setting);
	if (labels.length === factor.levels.length) return relabel(factor, labels);
	throw invalid(written, `Write ${factor.levels.length} labels, one for each interval.`);
}

function readBreaks(node: Syntax, setting: StudySetting): number[] {
	const breaks = readNumbers(node, setting).sort((one, other) => (one < other ? -1 : 1));
	if (breaks.length < 2)
		throw invalid(
			node,
			`cut() needs explicit breaks. Given only a number of intervals, it would have to use the smallest and the largest value in the records. ${USAGE}`,
		);
	if (breaks.length > MAX_LEVELS + 1) throw invalid(node, `Write at most ${MAX_LEVELS + 1} breaks.`);
	if (new Set(breaks).size < breaks.length) throw invalid(node, "Write each break once.");
	return breaks;
}

function readDigits(node: Syntax | undefined): number {
	if (node === undefined) return USUAL_DIGITS;
	const digits = node.kind === "number" ? node.value : Number.NaN;
	if (Number.isInteger(digits) && digits >= 1 && digits <= MAX_DIGITS) return digits;
	throw invalid(node, `The number of digits must be a whole number from 1 to ${MAX_DIGITS}.`);
}

/** Returns NaN for a value that is outside the breaks, or not finite. */
function findInterval(value: number, { breaks, isRightClosed, includesEnd }: Intervals): number {
	if (!Number.isFinite(value)) return Number.NaN;
	const last = breaks.length - 1;
	if (includesEnd && value === breaks[isRightClosed ? 0 : last]) return isRightClosed ? 0 : last - 1;

	let passed = 0;
	for (const end of breaks) passed += Number(isRightClosed ? value > end : value >= end);
	return passed >= 1 && passed <= last ? passed - 1 : Number.NaN;
}

/** Uses as many digits as it takes to tell the breaks apart. */
function nameIntervals({ breaks, isRightClosed, includesEnd }: Intervals, leastDigits: number): string[] {
	const writeEnds = (digits: number) => breaks.map((end) => writeBreak(end, digits));
	let digits = leastDigits;
	while (digits < MAX_DIGITS && new Set(writeEnds(digits)).size < breaks.length) digits++;
	const ends = writeEnds(digits);
	if (new Set(ends).size < ends.length) return ends.slice(1).map((_, at) => `Range_${at + 1}`);

	// R pads the two infinities to one width.
	if (ends[0] === "-Inf" && ends.at(-1) === "Inf") ends[ends.length - 1] = " Inf";
	return ends.slice(1).map((end, at) => {
		const hasStart = !isRightClosed || (includesEnd && at === 0);
		const hasEnd = isRightClosed || (includesEnd && at === ends.length - 2);
		return `${hasStart ? "[" : "("}${ends[at]},${end}${hasEnd ? "]" : ")"}`;
	});
}

/** Writes a number as C's `%g` does, which rounds an exact tie to an even digit. */
function writeBreak(value: number, digits: number): string {
	if (!Number.isFinite(value)) return value > 0 ? "Inf" : "-Inf";
	const [mantissa = "", power] = value.toExponential(60).split("e");
	const kept = mantissa.indexOf(".") + digits;
	const roundsDown = /^50*$/.test(mantissa.slice(kept)) && /[02468]\.?$/.test(mantissa.slice(0, kept));
	const rounded = Number(roundsDown ? `${mantissa.slice(0, kept)}e${power}` : value.toPrecision(digits));

	const scientific = rounded.toExponential();
	const exponent = Number(scientific.split("e")[1]);
	return exponent < -4 || exponent >= digits ? scientific.replace(/(?<=e[+-])\d$/, "0$&") : String(rounded);
}
