/** The comparison's rows, and the table that docs/performance.md shows of them. Less is better in every row. */
import { AlthingError } from "../../crypto/error.ts";
import type { Outcome } from "./runner.ts";

const BEGIN = "<!-- generated: comparison (npm run bench -- peers) -->";
const END = "<!-- end: comparison -->";

export interface Row {
	readonly work: string;
	readonly unit: string;
	/** Which of the outcomes' figures. */
	readonly figure: string;
	readonly ours: Outcome;
	readonly peers: readonly Outcome[];
	readonly goal?: number | undefined;
	/** What the machine's primitives allow at best. */
	readonly limit: number;
}

export type Cells = Readonly<Record<string, string>>;

/** Three significant digits; a dash for what was not measured. */
export function amount(value: number | undefined, unit = ""): string {
	if (value === undefined || !Number.isFinite(value)) return "-";
	return `${value.toLocaleString("en", { maximumSignificantDigits: 3 })} ${unit}`.trim();
}

export function cellsOf({ work, unit, figure, ours, peers, goal = Number.NaN, limit }: Row): Cells {
	const rank = ({ figures }: Outcome) => figures[figure] ?? Number.MAX_VALUE;
	const text = ({ figures, failure }: Outcome) =>
		failure === undefined ? amount(figures[figure], unit) : `failed (${failure})`;
	const ranked = peers.toSorted((a, b) => rank(a) - rank(b));
	const [best = "-", ...others] = ranked.map((peer) => `${peer.system} ${text(peer)}`);
	const own = ours.figures[figure] ?? Number.NaN;
	const verdict = own <= goal ? ", met" : own > goal ? ", missed" : "";
	return {
		work,
		Althing: text(ours),
		"best peer": best,
		"Althing / peer": amount(own / (ranked[0]?.figures[figure] ?? Number.NaN)),
		goal: amount(goal, unit) + verdict,
		limit: amount(limit, unit),
		"other peers": others.join("; ") || "-",
	};
}

/**
 * The page with this table, and these lines below it, between its markers.
 * @throws AlthingError `bench.no_markers`
 */
export function withTable(page: string, rows: readonly Cells[], conditions: readonly string[]): string {
	const [from, to] = [page.indexOf(BEGIN), page.indexOf(END)];
	if (from < 0 || to < from)
		throw new AlthingError("bench.no_markers", `The page has no markers ${BEGIN} ... ${END}. Put them back.`);
	const head = Object.keys(rows[0] ?? {});
	const table = [head, head.map(() => "---"), ...rows.map(Object.values)].map(
		(cells) => `| ${cells.join(" | ")} |`,
	);
	const list = conditions.map((line) => `- ${line}`);
	return [page.slice(0, from) + BEGIN, "", ...table, "", ...list, "", page.slice(to)].join("\n");
}
