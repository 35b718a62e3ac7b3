/** One organization: its node, its command line and its growing dataset. */
import { appendFile, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { stringify } from "yaml";
import { freePort } from "../../node/network/freePort.ts";
import { builtProgram } from "../../scripts/builtPackage.ts";
import type { Entry, EntryType } from "../../src/audit/entry.ts";
import { FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { numbers, VISITS, visits } from "../node/data/deliveries/visits.ts";
import type { Calendar } from "./calendar.ts";

export const DATASET = VISITS.name;
export const ROWS_PER_DELIVERY = 100;
export const BUDGET_PERIOD_DAYS = 365;

let nextRow = 0;

export class Member extends FleetNode {
	/** The organization's own folder, which outlives the data directory. */
	readonly home: string;
	deliveries = 0;
	readonly #calendar: Calendar;

	constructor(base: string, organization: string, calendar: Calendar) {
		const home = join(base, organization);
		super(join(home, "node"), organization, {
			preload: calendar.preload,
			program: builtProgram("althing.mjs"),
		});
		this.home = home;
		this.#calendar = calendar;
	}

	/** Runs a command that must succeed, on the calendar's date, and returns its standard output. */
	async althing(...args: string[]): Promise<string> {
		const env = { NODE_OPTIONS: `--import ${this.#calendar.preload}`, ALTHING_DATA_DIR: this.directory };
		const { code, stdout, stderr } = await runCli(args, { env });
		expect(code, `althing ${args.join(" ")} at ${this.organization}: ${stdout}${stderr}`).toBe(0);
		return stdout;
	}

	async latestEntry<Type extends EntryType>(type: Type): Promise<Entry<Type> | undefined> {
		const { entries } = await this.call("audit.entries", { types: [type], limit: 1 });
		return entries[0] as Entry<Type> | undefined;
	}

	/** Creates and starts the node. Only its ports differ from the defaults, because the nodes share a machine. */
	async install(): Promise<void> {
		await mkdir(join(this.home, DATASET), { recursive: true });
		await writeFile(this.passphraseFile, `only for ${this.organization}'s test\n`, { mode: 0o600 });
		await this.althing("init", "--organization", this.organization, "--passphrase-file", this.passphraseFile);

		const network = { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] };
		await appendFile(join(this.directory, "node.yaml"), stringify({ network, health: { port: 0 } }));
		await this.start();
	}

	/** Makes the next start listen on another port. */
	async changeAddress(): Promise<void> {
		const file = join(this.directory, "node.yaml");
		const listening = /^( +- \/ip4\/127\.0\.0\.1\/tcp\/)\d+$/m;
		const before = await readFile(file, "utf8");
		expect(before).toMatch(listening);

		const port = await freePort();
		await writeFile(
			file,
			before.replace(listening, (_, start) => `${start}${port}`),
		);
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
