/** The rows of the comparison with other systems. Lower is better in every row. */
import { amount, type Cells } from "../results/results.ts";
import type { Outcome } from "./runner.ts";

export interface Row {
	readonly work: string;
	readonly unit: string;
	/** The name of the measurement to take from the outcomes. */
	readonly figure: string;
	readonly ours: Outcome;
	readonly peers: readonly Outcome[];
	/** The best value that the machine's primitives allow. */
	readonly limit: number;
}

export function cellsOf({ work, unit, figure, ours, peers, limit }: Row): Cells {
	const rank = ({ figures }: Outcome) => figures[figure] ?? Number.MAX_VALUE;
	const text = ({ figures, failure }: Outcome) =>
		failure === undefined ? amount(figures[figure], unit) : `failed (${failure})`;
	const ranked = peers.toSorted((a, b) => rank(a) - rank(b));
	const [best = "-", ...others] = ranked.map((peer) => `${peer.system} ${text(peer)}`);
	const own = ours.figures[figure] ?? Number.NaN;
	return {
		work,
		Althing: text(ours),
		"best peer": best,
		"Althing / peer": amount(own / (ranked[0]?.figures[figure] ?? Number.NaN)),
		limit: amount(limit, unit),
		"other peers": others.join("; ") || "-",
	};
}

/** Selects and names the columns that the benchmarks page shows. */
export function publishedCells(cells: Cells): Cells {
	return {
		Workload: cells.work!,
		Althing: cells.Althing!,
		"Best other system": cells["best peer"]!,
		Ratio: cells["Althing / peer"]!,
	};
}

/** Like {@link publishedCells}, with every other system and the limit. */
export function publishedWithLimit(cells: Cells): Cells {
	const others = [cells["best peer"], cells["other peers"]].filter((text) => text !== "-");
	return {
		Workload: cells.work!,
		Althing: cells.Althing!,
		Limit: cells.limit!,
		"Other systems": others.join("; ") || "-",
		"Ratio to the best": cells["Althing / peer"]!,
	};
}

/** Shows how closely the emulator kept its schedule during each run behind the links. */
export function emulationCells(name: string, [first]: readonly Row[]): Cells[] {
	return (first === undefined ? [] : [first.ours, ...first.peers])
		.filter(({ figures }) => figures.lateMs !== undefined)
		.map(({ system, figures }) => ({
			run: `${name}, ${system}`,
			"median round": amount(figures.median, "s"),
			"mean lateness of a packet": amount(figures.lateMs, "ms"),
			"drops per round": amount(figures.dropped),
			"emulator's CPU per round": amount(figures.emulatorCpuSeconds, "s"),
		}));
}
