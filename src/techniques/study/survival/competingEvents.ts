/** Reads the key `competing` of a Cox model: which rows ended in an event that prevents the one of interest. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf, type Grouping, groupingOf, refuseUnknown } from "../formula/columns.ts";
import { levelIndex } from "../formula/numbers.ts";
import { parseFormula } from "../formula/parse.ts";
import { readLevels } from "../formula/recodings.ts";
import { outcomeOf } from "../formula/response.ts";
import { argumentsOf, isCall, type Syntax, type SyntaxOf, textOf } from "../formula/syntax.ts";
import { columnsIn, compileCodes } from "../formula/variables.ts";

/** The column or the calculation whose values say how a row ended. */
interface Cause {
	readonly name: string;
	/** The columns that it reads. */
	readonly columns: readonly string[];
	/** Undefined for a calculation. */
	readonly column: StudyColumn | undefined;
}

interface Causes extends Cause, Grouping {
	/** Whether the formula censors the rows of the level with this index. */
	isCensored(level: number): boolean;
}

export interface CompetingEvents extends Cause {
	readonly levels: readonly string[];
	/** By row of the table: 1 if it ended in a competing event, and otherwise 0. */
	values(table: StudyTable): Float64Array;
}

/**
 * @param formula a valid one, with `Surv(time, event)`
 * @throws AlthingError `job.invalid`
 */
export function findCompetingEvents(
	formula: string,
	stated: readonly (string | number)[],
	setting: StudySetting,
): CompetingEvents {
	const response = parseFormula(formula).response as SyntaxOf<"call">;
	const event = unwrap(argumentsOf(response, ["time", "event"], "Write Surv(time, event).")[1]!);
	const causes = readComputedCauses(event, setting) ?? readColumnCauses(event, response, setting);
	const { name, levels, values, columns, column } = causes;
	const indices = stated.map((level) => {
		const index = levelIndex(column, levels, String(level));
		if (index < 0) throw refuseUnknown(`"${name}" has no level "${level}".`, String(level), levels);
		if (causes.isCensored(index)) return index;
		throw refuseJob(
			`The formula counts "${level}" as its event, or drops the rows with that level, so the level cannot be a competing event. Compare the column with the cause of interest, as in Surv(days, status == "dead"), and list only the other causes.`,
		);
	});
	return {
		name,
		columns,
		column,
		levels: levels.filter((_, index) => indices.includes(index)),
		values: (table) => values(table).map((level) => Number(indices.includes(level))),
	};
}

function unwrap(node: Syntax): Syntax {
	if (node.kind === "group") return unwrap(node.operand);
	return isCall(node, "I") && node.args.length === 1 ? unwrap(node.args[0]!.value) : node;
}

/** Reads an event that compares a calculation with its values, such as `ifelse(relapsed, 1, 2 * died) == 1`. */
function readComputedCauses(event: Syntax, setting: StudySetting): Causes | undefined {
	if (event.kind !== "binary" || !["==", "%in%"].includes(event.operator)) return undefined;
	const cause = unwrap(event.left);
	if (cause.kind !== "call" && cause.kind !== "binary") return undefined;

	const factor = compileCodes(cause, setting);
	const events = readLevels(event.right, factor, setting);
	return {
		name: textOf(cause),
		levels: factor.levels,
		values: factor.values,
		columns: columnsIn(cause, setting),
		column: undefined,
		isCensored: (level) => !events.includes(level),
	};
}

function readColumnCauses(event: Syntax, response: Syntax, setting: StudySetting): Causes {
	const columns = columnsIn(event, setting);
	if (columns.length !== 1)
		throw refuseJob(
			'With `competing`, the event in Surv() must compare one column or calculation with the cause of interest, as in Surv(days, status == "dead") or Surv(days, ifelse(relapsed == 1, 1, 2 * died) == 1).',
		);

	const column = columnOf(setting, columns[0]!);
	const grouping = groupingOf(column);
	const isEvent = outcomeOf(response, setting, { survival: true }).response.values;
	const isCensored = (level: number) => {
		const code = "bounds" in column ? Number(grouping.levels[level]) : level;
		const read = (name: string) => Float64Array.of(name === column.name ? code : 0);
		const row = { rows: 1, values: read, codes: read, outside: () => 0, organization: 0 };
		return isEvent({ ...row, unitStarts: Uint32Array.of(0, 1) })[0] === 0;
	};
	return { ...grouping, columns, column, isCensored };
}
