/** Finds the stored results that the advisories concern. It reads each log entry and each job once, also across restarts. */

import { setImmediate as yieldToEvents } from "node:timers/promises";
import { AlthingError } from "#crypto/error.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import type { AdvisoryReport, AdvisoryService } from "../../api/operations/advisories.ts";
import { StoredCache } from "../../audit/storedCache.ts";
import { buildId } from "../../build.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";
import { factsOf } from "../../models/records.ts";
import type { Store } from "../../store/index.ts";
import { applyAdvisory } from "./findings.ts";
import { addEntry, emptyHistory, HISTORY_TYPES, type History } from "./history.ts";
import { ADVISORIES } from "./list/index.ts";
import { describeNode, listResults, type Stored } from "./results.ts";
import { type JobProfile, profileJob, tagDataset } from "./tags.ts";

/** How long one call reads before it reports that it is unfinished. */
const READING_MS = 10_000;

interface Parts {
	readonly store: Pick<Store, "audit" | "collection" | "journal" | "models">;
	readonly jobs: Pick<AllJobs, "list" | "specOf">;
	readonly datasets: Pick<Datasets, "list" | "require">;
}

interface State {
	/** Another build may tag jobs differently. */
	readonly build: string;
	readonly history: History;
	readonly profiles: Map<string, JobProfile>;
}

export class Advisories implements AdvisoryService {
	readonly #parts: Parts;
	readonly #cache: StoredCache<State>;
	readonly #inTurn = oneAtATime();

	constructor(parts: Parts) {
		this.#parts = parts;
		this.#cache = new StoredCache(parts.store, "advisories", 1);
	}

	list(): Promise<AdvisoryReport> {
		return this.listUntil(AbortSignal.timeout(READING_MS));
	}

	/** Returns an incomplete report if `late` aborts before the stored results have been read. */
	async listUntil(late: AbortSignal): Promise<AdvisoryReport> {
		const stored = await this.#inTurn(() => this.#read(late));
		if (stored === undefined) return { complete: false, advisories: [] };

		const results = listResults(stored);
		const node = describeNode(stored);
		const advisories = [];
		for (const advisory of ADVISORIES) {
			advisories.push(applyAdvisory(advisory, results, node));
			await yieldToEvents();
		}
		return { complete: true, advisories };
	}

	async #read(late: AbortSignal): Promise<Stored | undefined> {
		const kept = await this.#cache.read();
		const build = buildId();
		const state: State =
			kept?.build === build ? kept : { build, history: emptyHistory(), profiles: new Map() };
		const progress = () => state.history.size + state.profiles.size;

		const before = progress();
		const stored = await this.#catchUp(state, late);
		if (progress() > before) await this.#cache.write(state);
		return stored;
	}

	/** Returns undefined if the time is up. Each call makes some progress. */
	async #catchUp({ history, profiles }: State, late: AbortSignal): Promise<Stored | undefined> {
		const { store, jobs, datasets } = this.#parts;
		// These come before the log, so that it has their entries.
		const listed = await jobs.list().catch((error: unknown) => {
			if (error instanceof AlthingError && error.code === "federation.not_member") return [];
			throw error;
		});
		const tagged = (await datasets.list()).map(
			({ name }) => [name, tagDataset(datasets.require(name))] as const,
		);

		for await (const entry of store.audit.entries({ from: history.size, types: HISTORY_TYPES })) {
			addEntry(history, entry);
			if (late.aborted) return undefined;
		}

		for (const { id } of listed.filter(({ id }) => !profiles.has(id))) {
			const spec = await jobs.specOf(id);
			if (spec === undefined) continue;
			profiles.set(id, profileJob(spec));
			await yieldToEvents();
			if (late.aborted) return undefined;
		}

		// A node that has left its federation lists none of its jobs, but their results remain.
		const ids = new Set(listed.map(({ id }) => id));
		const unlisted = [...history.jobs]
			.filter(([id, { hasStarted }]) => hasStarted && !ids.has(id))
			.map(([id, { name = id }]) => ({ id, name, state: "missed" as const, round: 0 }));

		const hashes = new Map<string, string>();
		if ([...profiles.values()].some(({ start }) => start !== undefined))
			for await (const [id, model] of store.models.entries()) hashes.set(id, factsOf(model).canonicalHash);

		return {
			history,
			datasets: new Map(tagged),
			jobs: [...unlisted, ...listed.toReversed()].map((summary) => ({
				summary,
				profile: profiles.get(summary.id),
				modelHash: hashes.get(summary.id),
			})),
		};
	}
}
