/** How tables name the levels of a yes-no column, which formulas treat as the numbers 0 and 1. */
import type { StudyColumn, StudySetting } from "../contract/table.ts";
import { findColumn } from "./columns.ts";
import type { DesignTerm } from "./types.ts";

export const YES_NO = ["no", "yes"] as const;

/** Returns `no` or `yes` for the levels of `factor()` of a yes-no column, and any other level as it is. */
export function nameLevel(column: StudyColumn | undefined, level: string): string {
	return column?.kind === "yes-no" ? (YES_NO[Number(level)] ?? level) : level;
}

/** Returns the name of the yes-no column that is this term as it stands, if there is one. */
export function findYesNoColumn({ expression }: DesignTerm, setting: StudySetting): string | undefined {
	const isColumn = typeof expression === "object" && "column" in expression;
	const column = isColumn ? findColumn(setting, expression.column) : undefined;
	return column?.kind === "yes-no" ? column.name : undefined;
}
