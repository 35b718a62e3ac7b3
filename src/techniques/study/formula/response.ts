/** Compiles the left side of a formula: a number, a value with two levels, `cbind()` or `Surv()`. */
import type { StudySetting } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { binaryOf, type Grouping } from "./columns.ts";
import { followUpOf } from "./followUp.ts";
import { columnAt, combined, type Numeric } from "./numbers.ts";
import { FACTOR_FUNCTIONS } from "./spellings.ts";
import { argumentsOf, invalid, isCall, located, type Syntax, type SyntaxOf, textOf } from "./syntax.ts";
import type { Design, DesignOptions, Quantity, Response } from "./types.ts";
import { columnsIn, compileNumber, factorOf, isFactor } from "./variables.ts";

/** A public description, with the way to compute it. */
export type Computed<Described> = Described & Pick<Numeric, "values">;

type Stop = Computed<NonNullable<Design["time"]>>;

export interface Outcome {
	readonly response: Computed<Response>;
	readonly weights?: Computed<Quantity>;
	readonly time?: Stop;
	readonly start?: Computed<NonNullable<Design["start"]>>;
}

const SURV_USAGE = "Write Surv(time, event) or Surv(start, stop, event). Only right censoring is supported.";

/** @throws AlthingError `job.invalid` */
export function outcomeOf(node: Syntax, setting: StudySetting, options: DesignOptions): Outcome {
	const { survival, binary, horizon, hasTimeGrid = false } = options;
	if (!survival && options.response) return { response: options.response };
	if (options.takesTrials && isCall(node, "cbind")) return compileTrials(node, setting, options);
	if (!survival) return { response: binary ? eventOf(node, setting) : responseOf(node, setting) };
	if (!isCall(node, "Surv")) throw invalid(node, `A survival model needs a time and an event. ${SURV_USAGE}`);

	const parameters = hasStart(node) ? ["time", "time2", "event"] : ["time", "event"];
	const [event, stop, start] = argumentsOf(node, parameters, SURV_USAGE).reverse();
	const [stated, response] = [timeOf(stop!, setting), eventOf(event!, setting)];
	const followUp = followUpOf(
		{ ...stated, columns: columnsIn(stop!, setting) },
		response.values,
		setting,
		hasTimeGrid,
	);
	const time = { ...stated, values: followUp.time, faults: followUp.faults };
	return {
		response: { ...response, values: followUp.event },
		time,
		...(start && withStart(start, time, setting, horizon, followUp.isCensoredAtBound)),
	};
}

/** A row with a negative count is missing, so that the proportion stays within its bounds. */
function compileTrials(call: SyntaxOf<"call">, setting: StudySetting, { weights }: DesignOptions): Outcome {
	if (call.args.length !== 2) throw invalid(call, "Write cbind(successes, failures).");
	if (weights !== undefined) throw invalid(call, "cbind() weights each row by its trials. Remove `weights`.");
	const [successes, failures] = call.args.map(({ value }) => compileNumber(value, setting));
	const trials = combined("+", successes!, failures!);
	const share = combined("/", successes!, trials);
	const values: Numeric["values"] = (table) =>
		share.values(table).map((y) => (y >= 0 && y <= 1 ? y : Number.NaN));
	return {
		response: { name: textOf(call), bounds: [0, 1], hasTrials: true, values },
		weights: { name: `the trials of ${textOf(call)}`, bounds: [0, trials.bounds[1]], values: trials.values },
	};
}

/** Whether a response is `Surv(start, stop, event)`. */
export function hasStart(node: Syntax): boolean {
	return isCall(node, "Surv") && node.args.length === 3;
}

function timeOf(node: Syntax, setting: StudySetting): Computed<Response> {
	const { bounds, type, values } = compileNumber(node, setting);
	if (type !== "real") throw invalid(node, `The time must be a numeric column. ${SURV_USAGE}`);
	return { name: textOf(node), bounds, values };
}

/**
 * As in R, a start that is not before the stop is missing. So is a negative one, and one above its bound: clamping it
 * would put the row at risk before it was. The stop's `faults` count these rows too. A start from the horizon on is
 * missing as well, but is no fault.
 * @param isBounded if false, a start above its bound is used as recorded
 */
function withStart(
	node: Syntax,
	stop: Stop,
	setting: StudySetting,
	horizon: number | undefined,
	isBounded: boolean,
): Pick<Outcome, "time" | "start"> {
	const start = timeOf(node, setting);
	const lastStart = isBounded ? start.bounds[1] : Number.POSITIVE_INFINITY;
	const recorded: Numeric["values"] = (table) => start.values({ ...table, values: table.codes });
	const faulty: Numeric["values"] = (table) => {
		const stops = stop.values(table);
		return recorded(table).map((time, row) => Number(time < 0 || time > lastStart || time >= stops[row]!));
	};
	const values: Numeric["values"] = (table) => {
		const isFaulty = faulty(table);
		return recorded(table).map((time, row) =>
			isFaulty[row] || startsTooLate(time, horizon) ? Number.NaN : time,
		);
	};

	const { columns, length, local, warnings } = stop.faults;
	const warning = (records: number) =>
		createFinding("study.bad_starts", { start: start.name, records, isBounded });
	const faults: Stop["faults"] = {
		...stop.faults,
		columns: [...columns, ...columnsIn(node, setting)],
		length: length + 1,
		local: (table) => [...local(table), faulty(table).reduce((sum, one) => sum + one, 0)],
		warnings: (totals) => [...warnings(totals), ...(totals[length] ? [warning(totals[length])] : [])],
	};
	return { time: { ...stop, faults }, start: { ...start, horizon, values } };
}

export function startsTooLate(start: number, horizon: number | undefined): boolean {
	return horizon !== undefined && start >= horizon;
}

function responseOf(node: Syntax, setting: StudySetting): Computed<Response> {
	const kind = node.kind === "name" ? columnAt(node, setting).kind : undefined;
	if (kind === "yes-no" || isFactor(node, setting)) return eventOf(node, setting);
	const { bounds, type, values } = compileNumber(node, setting);
	return type === "logical" ? eventOf(node, setting) : { name: textOf(node), bounds, values };
}

function eventOf(node: Syntax, setting: StudySetting): Computed<Response> {
	const { levels, values } = twoLevelsOf(node, setting);
	if (levels.length !== 2)
		throw invalid(node, `${textOf(node)} must have two values. Write a comparison, as in status == 2.`);
	return { name: textOf(node), bounds: [0, 1], levels: [levels[0]!, levels[1]!], values };
}

/** Returns no levels for a calculation that can leave the range from 0 to 1. */
function twoLevelsOf(node: Syntax, setting: StudySetting): Omit<Grouping, "name"> {
	if (node.kind === "name") {
		const column = columnAt(node, setting);
		return located(node, () => binaryOf(column));
	}
	if (isCall(node, ...FACTOR_FUNCTIONS) && node.args.length === 1)
		return twoLevelsOf(argumentsOf(node, ["x"], "Write the column alone.")[0]!, setting);
	if (isFactor(node, setting)) return factorOf(node, setting);
	const { bounds, type, values } = compileNumber(node, setting);
	if (type === "logical") return { levels: ["FALSE", "TRUE"], values };
	return {
		levels: bounds[0] === 0 && bounds[1] === 1 ? ["0", "1"] : [],
		values: (table) => values(table).map((value) => (value === 0 || value === 1 ? value : Number.NaN)),
	};
}
