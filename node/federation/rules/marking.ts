/** Changes to the rule `membersWithoutRecords`, and the commands that make them. The CLI loads this without a node. */
import type { Rules } from "#protocols/federation/charter/rules.ts";
import { quoteForShell } from "#src/shell.ts";

/** Returns the rules file that adds and removes these organizations, and keeps the others that are listed. */
export function draftMarks(
	{ membersWithoutRecords = [] }: Pick<Rules, "membersWithoutRecords">,
	added: readonly string[],
	removed: readonly string[] = [],
): { membersWithoutRecords: string[] } {
	const names = new Set([...membersWithoutRecords, ...added]).difference(new Set(removed));
	return { membersWithoutRecords: [...names] };
}

/** Returns, in backticks, the command that marks an organization as holding no records. */
export function formatMarkCommand(organization: string): string {
	return `\`althing federation amend --without-records ${quoteForShell(organization)}\``;
}

/** Returns, in backticks, the command that lets a marked organization contribute records. */
export function formatUnmarkCommand(organization: string): string {
	return `\`althing federation amend --with-records ${quoteForShell(organization)}\``;
}
