/**
 * Records the node's observable state as compliance evidence in the log, on every change and at least once a
 * day.
 */
import { isDeepStrictEqual } from "node:util";
import { hasCode } from "#crypto/error.ts";
import type { NewEntry } from "#src/audit/entry.ts";
import { isDateOrHighAge } from "#src/compliance/checks/identifiers.ts";
import { DAY_MS, type Evidence, type KeptType } from "#src/compliance/evidence/evidence.ts";
import type { CheckName } from "../../api/compliance/automaticChecks.ts";
import { locationOf } from "../../data/registered.ts";
import { isOnDisk } from "../../data/sources/location.ts";
import { askTime, findMedianOffset } from "../../federation/memberClocks.ts";
import { failingSelfTests } from "../../lifecycle/selfTests.ts";
import type { ControlParts } from "./parts.ts";
import { observeStorage } from "./storage.ts";

const MINUTE_MS = 60_000;
/** The interval between checks of files and other members, unless a caller asks. */
const THOROUGH_EVERY_MS = 10 * MINUTE_MS;
const SOUGHT_TEXTS = 8;

export class Observer {
	readonly #parts: ControlParts;
	readonly #known: Evidence;
	readonly #stopping: AbortSignal;
	#nextThoroughMs = 0;

	/**
	 * @param known the evidence from the whole log, which must be current whenever {@link observe} is called
	 */
	constructor(parts: ControlParts, known: Evidence, stopping: AbortSignal) {
		this.#parts = parts;
		this.#known = known;
		this.#stopping = stopping;
	}

	/**
	 * Logs new observations. The watch reports one that fails, whose last entry eventually goes stale and counts as no
	 * evidence.
	 */
	async observe(isAsked: boolean): Promise<void> {
		const isThorough = isAsked || performance.now() >= this.#nextThoroughMs;
		if (isThorough) this.#nextThoroughMs = performance.now() + THOROUGH_EVERY_MS;
		const { watch } = this.#parts;
		const run = (name: CheckName, observe: () => Promise<void>) => watch.run(name, observe, this.#stopping);
		await Promise.allSettled([
			run("tokens", () => this.#tokens()),
			run("connections", () => this.#connections()),
			// A run that looks at no file must not clear the failure of one that did.
			(isThorough || !watch.hasFailed("datasets")) && run("datasets", () => this.#datasets(isThorough)),
			(isThorough || this.#known.latest("observed.clock") === undefined) && run("clock", () => this.#clock()),
			isThorough && run("storage", () => this.#storage()),
			isThorough && run("cryptography", () => this.#cryptography()),
		]);
	}

	async #tokens(): Promise<void> {
		const { tokens } = this.#parts;
		const live = tokens
			.list()
			.filter(({ id }) => tokens.isLive(id))
			.map(({ id, name, role, createdAt, expiresAt }) => ({ id, name, role, createdAt, expiresAt }));
		await this.#enter({ type: "observed.tokens", facts: { live } });
	}

	async #connections(): Promise<void> {
		const encryption = this.#parts.network()?.encryption() ?? [];
		if (encryption.length > 0) await this.#enter({ type: "observed.connections", facts: { encryption } });
	}

	async #clock(): Promise<void> {
		const network = this.#parts.network();
		if (network === undefined) return;
		const aheadMs = [...(await askTime(network, Date.now)).values()];
		if (aheadMs.length === 0) return;
		const offsetMinutes = Math.floor(Math.abs(findMedianOffset(aheadMs)) / MINUTE_MS);
		await this.#enter({ type: "observed.clock", facts: { offsetMinutes } });
	}

	async #cryptography(): Promise<void> {
		await this.#enter({ type: "observed.cryptography", facts: { failed: failingSelfTests() } });
	}

	async #storage(): Promise<void> {
		const { directory, store, datasets } = this.#parts;
		const salts = (await store.audit.latest(SOUGHT_TEXTS)).map(({ salt }) => salt);
		const paths = (await datasets.list()).slice(0, SOUGHT_TEXTS).map(({ path }) => path);
		await this.#enter({
			type: "observed.storage",
			facts: await observeStorage(directory, [...salts, ...paths]),
		});
	}

	async #datasets(isThorough: boolean): Promise<void> {
		const { datasets, store } = this.#parts;
		const observe = async (dataset: string) => {
			const indexOf = (type: KeptType) => this.#known.latest(type, dataset)?.index ?? -1;
			const isNew = indexOf("data.added") > indexOf("observed.dataset");
			const registered = datasets.get(dataset);
			if (registered === undefined || !(isNew || isThorough)) return;
			const { features } = registered.description;
			const isLocal = isOnDisk(locationOf(registered));
			const facts = {
				...(isLocal && { unchanged: await this.#isUnchanged(dataset) }),
				...("columns" in features && {
					datesAndHighAges: features.columns.filter(isDateOrHighAge).map(({ name }) => name),
				}),
			};
			const entry = { type: "observed.dataset", dataset, facts } as const;
			await (isNew ? store.audit.append(entry) : this.#enter(entry));
		};
		await Promise.all((await datasets.list()).map(({ name }) => observe(name)));
	}

	async #isUnchanged(dataset: string): Promise<boolean> {
		try {
			await this.#parts.datasets.requireUnchanged(dataset);
			return true;
		} catch (error) {
			if (hasCode(error, "data.changed")) return false;
			throw error;
		}
	}

	async #enter(entry: NewEntry<KeptType>): Promise<void> {
		const last = this.#known.latest(entry.type, entry.dataset);
		const isKnown =
			last !== undefined &&
			Math.abs(Date.now() - Date.parse(last.time)) < DAY_MS &&
			isDeepStrictEqual(last.facts, entry.facts);
		if (!isKnown) await this.#parts.store.audit.append<KeptType>(entry);
	}
}
