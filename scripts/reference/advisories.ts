/** The tables of docs/reference/advisories.md. */
import { affectedReleases } from "../../node/monitoring/advisories/list/advisory.ts";
import { ADVISORIES } from "../../node/monitoring/advisories/list/index.ts";
import { RELEASES } from "../../node/monitoring/advisories/list/releases.ts";
import { type Parts, table } from "./format.ts";

/** The most recently fixed come first. */
function advisoryTable(kind: (typeof ADVISORIES)[number]["kind"], head: readonly string[]): string {
	const rows = ADVISORIES.filter((advisory) => advisory.kind === kind)
		.sort((a, b) => RELEASES.indexOf(b.fixed) - RELEASES.indexOf(a.fixed))
		.map((advisory) => {
			const { id, severity, fixed, subject, fault, remedy } = advisory;
			const [first = "no release", ...later] = affectedReleases(advisory);
			return [
				id,
				severity,
				[first, ...later.slice(-1)].join(" to "),
				fixed,
				subject,
				...(fault ? [fault] : []),
				remedy,
			];
		});
	return table(["ID", "Severity", "Affected", "Fixed in", ...head, "What to do"], rows);
}

function uncheckedTable(): string {
	const reasons = new Set(ADVISORIES.flatMap(({ unchecked }) => unchecked ?? []));
	const idsWith = (reason: string) =>
		ADVISORIES.flatMap(({ id, unchecked }) => (unchecked === reason ? id : []));
	return table(
		["Advisories", "Why"],
		[...reasons].map((reason) => [idsWith(reason).join(", "), reason]),
	);
}

export const ADVISORY_TABLES: Parts = {
	unchecked: uncheckedTable,
	wrong: () => advisoryTable("wrong", ["If you have", "It may be wrong because"]),
	leaks: () => advisoryTable("leak", ["If you ran", "It may have revealed or cost"]),
	attacks: () => advisoryTable("attack", ["A cheating member could"]),
};
