/** Reads this organization's own keys before a job compares them. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { KeyForms } from "#src/data/keys/keyForms.ts";
import { MAX_KEY_HOLDS } from "#src/techniques/psi/disclosure.ts";
import type { KeyReport } from "#src/techniques/psi/report/schema.ts";
import type { Role } from "../../api/common.ts";
import type { Datasets } from "../../data/datasets.ts";

export class KeyChecks {
	readonly #datasets: Datasets;
	readonly #self: PeerId;
	/** The number of jobs held since the last manual decision, by dataset registration. */
	readonly #holds = new Map<string, number>();

	constructor(datasets: Datasets, self: PeerId) {
		this.#datasets = datasets;
		this.#self = self;
	}

	/**
	 * Reports how a job would parse the keys. An admin has the files anyway, and sees examples. A privacy
	 * officer sees only counts and formats, and only for a proposed job: with freely chosen rules, exact counts
	 * would answer queries about individual records.
	 * @returns undefined, without reading anything, for other roles or if the job compares none of this
	 *   organization's keys
	 * @throws AlthingError `data.*`
	 */
	async report(spec: ResolvedSpecification, role: Role, isProposed: boolean): Promise<KeyReport | undefined> {
		const forms = this.#formsOf(spec);
		if (forms === undefined || !(role === "admin" || (role === "privacy_officer" && isProposed)))
			return undefined;
		const request = { forms, withExamples: role === "admin" };
		return this.#datasets.streams.overKeys(this.#datasets.source(spec.data.set), { kind: "report", request });
	}

	/**
	 * Whether a person must review the keys before the job consumes an exact result. The submitter sees that
	 * the job is waiting, and learns that bit for free. Therefore a job with differential privacy is never
	 * held. After {@link MAX_KEY_HOLDS} holds, every job is held regardless of its keys, until a person
	 * decides.
	 */
	async holds(spec: ResolvedSpecification): Promise<boolean> {
		const forms = this.#formsOf(spec);
		if (forms === undefined || traitsOf(spec).waitsForUsableKeys !== true) return false;
		const registration = this.#registrationOf(spec);
		const held = () => this.#holds.get(registration) ?? 0;
		// Counted again after reading, because other jobs are checked at the same time.
		if (held() < MAX_KEY_HOLDS && (await this.#areUsable(spec, forms)) && held() < MAX_KEY_HOLDS)
			return false;
		this.#holds.set(registration, held() + 1);
		return true;
	}

	/** Resets the hold count after a person approves or rejects the job. */
	resetHolds(spec: ResolvedSpecification): void {
		if (traitsOf(spec).waitsForUsableKeys === true) this.#holds.delete(this.#registrationOf(spec));
	}

	async #areUsable({ data }: ResolvedSpecification, forms: KeyForms): Promise<boolean> {
		try {
			return await this.#datasets.streams.overKeys(this.#datasets.source(data.set), {
				kind: "check",
				request: forms,
			});
		} catch (error) {
			// The job itself reports a source that cannot be read.
			if (error instanceof AlthingError) return true;
			throw error;
		}
	}

	#formsOf(spec: ResolvedSpecification): KeyForms | undefined {
		const { keyForms, alignment, bringsRecords } = traitsOf(spec);
		const hasKeys = this.#datasets.get(spec.data.set)?.description.key !== undefined;
		return hasKeys && bringsRecords?.(this.#self) !== false ? (keyForms ?? alignment?.keys) : undefined;
	}

	#registrationOf({ data }: ResolvedSpecification): string {
		return `${data.set}/${this.#datasets.get(data.set)?.addedAt}`;
	}
}
