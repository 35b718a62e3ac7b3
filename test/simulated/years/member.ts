/** One organization: its node, its command line and its growing dataset. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { stringify } from "yaml";
import type { Entry, EntryType } from "#src/audit/entry.ts";
import { FleetNode } from "../../daemon/fleet.ts";
import { runCli } from "../../node/cli/cli.ts";
import { numbers, VISITS, visits } from "../../node/data/deliveries/visits.ts";

export const DATASET = VISITS.name;
export const ROWS_PER_DELIVERY = 100;
export const BUDGET_PERIOD_DAYS = 365;

let nextRow = 0;

export class Member extends FleetNode {
	/** The organization's own folder, which outlives the data directory. */
	readonly home: string;
	deliveries = 0;

	constructor(base: string, organization: string) {
		const home = join(base, organization);
		super(join(home, "node"), organization);
		this.home = home;
	}

	/** Runs a command that must succeed, and returns its standard output. */
	async althing(...args: string[]): Promise<string> {
		const env = { ALTHING_DATA_DIR: this.directory };
		const { code, stdout, stderr } = await runCli(args, { env });
		expect(code, `althing ${args.join(" ")} at ${this.organization}: ${stdout}${stderr}`).toBe(0);
		return stdout;
	}

	async latestEntry<Type extends EntryType>(type: Type): Promise<Entry<Type> | undefined> {
		const { entries } = await this.call("audit.entries", { types: [type], limit: 1 });
		return entries[0] as Entry<Type> | undefined;
	}

	/** Creates and starts the node, with default settings. */
	async install(): Promise<void> {
		await mkdir(join(this.home, DATASET), { recursive: true });
		await writeFile(this.passphraseFile, `only for ${this.organization}'s test\n`, { mode: 0o600 });
		await this.althing("init", "--organization", this.organization, "--passphrase-file", this.passphraseFile);
		await this.start();
	}

	/** Registers the dataset with its first delivery, under a budget that renews every year. */
	async register(): Promise<void> {
		const limits = { epsilon: 10, delta: 1e-5, renewEveryDays: BUDGET_PERIOD_DAYS };
		await this.call("budget.open", { account: DATASET, kind: "dataset", ...limits });

		const schema = join(this.home, "schema.yaml");
		await writeFile(schema, stringify(VISITS));
		await this.althing("data", "add", DATASET, await this.#writeDelivery(), "--schema", schema);
	}

	/** Adds a quarter's new patients. */
	async deliver(): Promise<void> {
		await this.call("data.extend", { name: DATASET, path: await this.#writeDelivery(), disjoint: true });
	}

	/** Returns the path of a file with new records. */
	async #writeDelivery(): Promise<string> {
		const rows = numbers(nextRow, ROWS_PER_DELIVERY);
		nextRow += rows.length;
		const path = join(this.home, DATASET, `${++this.deliveries}.csv`);
		await writeFile(path, visits(rows));
		return path;
	}
}
