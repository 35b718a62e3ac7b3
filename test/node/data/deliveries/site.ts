/** The datasets and budgets of one node, with files that arrive over time. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { vi } from "vitest";
import type { Extension } from "#node/api/data/deliveries.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import type { EndedValidation } from "#node/data/accounts/unusedAccounts.ts";
import { Datasets } from "#node/data/datasets.ts";
import { chargedTo, withoutSpent } from "#node/data/deliveries/selection.ts";
import { rangeField } from "#node/data/delivery.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import type { PlannedJob } from "#src/privacy/budget/plans.ts";
import { withUnit } from "#src/privacy/budget/units.ts";
import { SETTINGS } from "../reading.ts";
import { VISITS } from "./visits.ts";

export class Site {
	root = "";
	store!: Store;
	budgets!: Budgets;
	datasets!: Datasets;
	/** By dataset, its ended validations, or undefined if it has another job. */
	readonly validations = new Map<string, EndedValidation[] | undefined>();
	#releases = 0;

	async start(): Promise<void> {
		this.root ||= await mkdtemp(join(tmpdir(), "althing-deliveries-"));
		this.store = await openStore({ directory: this.path("store"), key: new Uint8Array(32) });
		const { journal, audit } = this.store;
		const { condensed, records } = await journal.state();
		const history = { condensed: condensed.get(BUDGET_KIND), records: records.get(BUDGET_KIND) ?? [] };
		const budgets = new Budgets({ journal, audit, ...history, defaults: { epsilon: 1.2, delta: 1e-6 } });
		if (!budgets.has("organization")) {
			const limits = {
				epsilonLimit: 24,
				deltaLimit: 1e-6,
				composition: "adaptive",
				children: "sequential",
			} as const;
			await budgets.change(
				{ type: "open", account: "organization", kind: "organization", ...limits },
				"test",
			);
		}
		const streaming = { ...SETTINGS, thresholdMiB: 0.05, parallelFiles: 1, remote: { retries: 0 } };
		this.budgets = budgets;
		this.datasets = await Datasets.open(
			this.store,
			budgets.openAccount.bind(budgets),
			() => [],
			{ ...streaming, encodersFolder: this.path("encoders"), embeddingsFolder: this.path("embeddings") },
			undefined,
			budgets,
			async (name) => (this.validations.has(name) ? this.validations.get(name) : []),
		);
	}

	async stop(): Promise<void> {
		await this.datasets.streams.stop();
		await this.store.close();
	}

	async end(): Promise<void> {
		await this.stop();
		await rm(this.root, { recursive: true });
	}

	path(name: string): string {
		return join(this.root, name);
	}

	async write(file: string, text: string): Promise<string> {
		await mkdir(dirname(this.path(file)), { recursive: true });
		await writeFile(this.path(file), text);
		return this.path(file);
	}

	async add(name: string, more: object = {}): Promise<void> {
		await this.datasets.add({ name, path: this.path(name), description: VISITS, accept: true, ...more });
		// On a busy machine, the registration continues in the background.
		await vi.waitUntil(() => this.datasets.get(name), { timeout: 100_000 });
	}

	extend(name: string, more: Partial<Extension> = {}) {
		return this.datasets.extend({ name, accept: true, ...more });
	}

	/** Makes a release that a delivery can pay for once. Returns the deliveries that it read, or the refusal's code. */
	async spend(name: string, accepted: PlannedJob[] = []): Promise<unknown> {
		const whole = this.datasets.require(name);
		const protects = { person: whole.persons && { sitesPerPerson: 1 } };
		const costs = withUnit([{ partition: "train" as const, event: gaussian(4.5), extraDelta: 0 }], protects);
		const chosen = await withoutSpent(
			whole,
			{ budgets: this.budgets, analyst: "test", accepted },
			async () => costs,
		);
		return this.budgets
			.chargeForGood(name, `release-${this.#releases++}`, "test", chargedTo(chosen, costs), protects)
			.then(
				() => Object.values(rangeField(chosen).deliveries ?? [1, 1]),
				(error) => error.code,
			);
	}
}
