/** Applies the rules for small cells across a study's analyses to the events of groups. */
import type { PrintedCounts, Rules } from "../contract/printedCounts.ts";
import { columnsIn } from "../formula/variables.ts";
import { listModelEvents } from "../presentation/groupCounts.ts";
import { shownEvents } from "../presentation/smallCells.ts";
import type { EventGroup, GroupedEvents } from "./counts.ts";
import { readCellFormula } from "./design.ts";

export function listGroupCounts(result: GroupedEvents<EventGroup>): PrintedCounts {
	const { by, groups } = result;
	const counts = groups.map(({ group, records, events }) => ({
		by,
		group,
		records,
		...(events !== null && { events }),
	}));
	return { groups: by === undefined ? [] : counts, events: listModelEvents(result) };
}

/**
 * Returns which counts would make a small cell with another analysis's. One hidden group hides the
 * events of all, because a group that is shown could be subtracted from another analysis's wider group.
 */
export function findHiddenCounts(result: GroupedEvents<EventGroup>, rules: Rules) {
	const { setting, size, hiddenColumns = [] } = rules;
	const { response, group } = readCellFormula(result.formula, "");
	const isHidden = (node: typeof group) =>
		node !== undefined && columnsIn(node, setting).some((name) => hiddenColumns.includes(name));

	const hidesRecords = size !== undefined || isHidden(group);
	const hidesTotal = hidesRecords || shownEvents(result, rules) === null || isHidden(response);
	const hidesEvents = hidesTotal || result.groups.some(({ events }) => events === null);
	return { hidesRecords, hidesTotal, hidesEvents };
}
