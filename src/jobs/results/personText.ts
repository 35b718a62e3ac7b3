/** How results describe the bounds on one person's contribution. */
import type { RowLimits } from "../../data/persons/contributions.ts";
import type { PersonBounds } from "../keys/privacyUnit.ts";

/** Returns a noun phrase for the rows that a statistic uses, such as "at most 3 matching rows of each person". */
export function boundedRowsText({ rowsPerPerson, cellsPerPerson, rowsPerCell }: RowLimits): string {
	const cells =
		cellsPerPerson === undefined
			? ""
			: `, in at most ${counted(cellsPerPerson, "cell")} with at most ${rowsPerCell} in each`;
	return `at most ${counted(rowsPerPerson, "matching row")} of each person${cells}`;
}

/** Returns the sentence that names the unit of privacy and its assumption. */
export function personUnitText({ sitesPerPerson }: PersonBounds): string {
	const protects = "The unit of privacy is the person";
	return sitesPerPerson === 1
		? `${protects}, assuming that nobody has rows at two participants.`
		: `${protects}, with rows at up to ${sitesPerPerson} participants. A person counts separately at each.`;
}

function counted(count: number, noun: string): string {
	return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
