/** Times the default training without noise on three daemons, behind the emulated links of bench/peers. */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import buildPackage from "../../scripts/builtPackage.ts";
import type { Bench, Cell } from "../bench.ts";
import type { ExactSetting } from "../peers/node/exactTraining.ts";
import { inSandbox, requireSandbox } from "../peers/sandbox.ts";

const SHARES = [0.55, 0.3, 0.15];
const LINKS = { sites: SHARES.length, roundTripMs: 80, megabitsPerSecond: 100 };
const PROGRAM = join(import.meta.dirname, "../peers/node/exactTraining.ts");
const LOGS = join(import.meta.dirname, "../../reports/exact-distant");
const TIMEOUT_MS = 1_800_000;

export const exactDistant: Bench<{ rows: readonly number[]; label: string }> = {
	name: "exact-distant",
	summary:
		"duration of the default training without noise on three daemons, behind links of 80 ms and 100 Mbit/s",
	options: {
		rows: { description: "of all organizations together", default: [20_000] },
		label: { description: "a class or a skewed number", default: "ill", choices: ["ill", "cost"] },
	},
	libraries: ["libp2p"],
	notes: [
		"The organizations hold 55, 30 and 15 % of a simulated table with 15 columns, whose interactions need many trees.",
		"The daemons have default settings, and share this machine's cores. bench/peers/README.md describes the links.",
		"The time runs from the job's submission to its completion. The estimate is the one that the submitter's node gave halfway through.",
	],
	async run({ rows, label }) {
		await requireSandbox();
		await buildPackage();
		await mkdir(LOGS, { recursive: true });
		const measured: Record<string, Cell>[] = [];
		for (const total of rows) {
			const setting: ExactSetting = { label, siteRows: SHARES.map((share) => Math.round(share * total)) };
			const { event: _, ...figures } = await inSandbox(
				{ command: [process.execPath, PROGRAM], setting, links: LINKS },
				{ logFile: join(LOGS, `${label}-${total}.log`), timeoutMs: TIMEOUT_MS },
				(running) => running.next("result"),
			);
			measured.push({ rows: total, ...(figures as Record<string, Cell>) });
		}
		return [{ title: "Three distant organizations", rows: measured }];
	},
};
