/** Stores the deliveries of datasets, and which of them each job has pinned. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { FIRST_DELIVERY } from "#src/privacy/budget/deliveries.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import { type Delivery, type DeliveryRange, deliverySchema, isWithin, rangeField } from "../delivery.ts";
import type { RegisteredDataset } from "../registered.ts";
import { deliveriesIn, joined, latestOf } from "./joined.ts";

export const DELIVERIES = defineCollection("deliveries", deliverySchema, "keep");

const pinSchema = z.strictObject({
	/** Absent if the dataset had not grown. */
	deliveries: deliverySchema.pick({ first: true, last: true }).optional(),
	version: z.string(),
});
type Pin = z.infer<typeof pinSchema>;
const JOB_DELIVERIES = defineCollection("job-deliveries", pinSchema, "keep");

/** Of a dataset that never grew. It is not stored, so it also covers the jobs of earlier releases. */
const USUAL_PIN: Pin = { version: "1" };
const REGISTRATION: DeliveryRange = { first: 1, last: 1 };

export class DeliveryStore {
	readonly #deliveries: Collection<Delivery>;
	readonly #storedPins: Collection<Pin>;
	readonly #pins = new Map<string, Pin>();
	/** By registration, the dataset with all its deliveries. */
	readonly #grown = new WeakMap<RegisteredDataset, RegisteredDataset>();
	/** By grown dataset, the ranges that jobs read. Every round asks for them. */
	readonly #ranges = new WeakMap<RegisteredDataset, Map<string, RegisteredDataset>>();

	constructor(store: Pick<Store, "collection">) {
		this.#deliveries = store.collection(DELIVERIES);
		this.#storedPins = store.collection(JOB_DELIVERIES);
	}

	async load(registrations: Iterable<RegisteredDataset>): Promise<void> {
		for (const registration of registrations) this.#grow(registration, await this.#storedFor(registration));
		for await (const [jobId, pin] of this.#storedPins.entries()) this.#pins.set(jobId, pin);
	}

	/** Returns the deliveries in the order of their serials, with those that were replaced. */
	async #storedFor(registration: RegisteredDataset): Promise<Delivery[]> {
		const stored = await Array.fromAsync(this.#deliveries.entries(prefixOf(registration)), ([, one]) => one);
		return stored.sort((a, b) => a.serial - b.serial);
	}

	/** Stores a removed dataset's deliveries again, without the keys of their embeddings. */
	async forgetEmbeddings(removed: RegisteredDataset): Promise<void> {
		for (const delivery of await this.#storedFor(removed)) {
			const { embeddings: _, ...location } = delivery.location;
			await this.add(removed, { ...delivery, location });
		}
	}

	/** Returns a registered dataset with all its deliveries. */
	whole(registration: RegisteredDataset): RegisteredDataset {
		return this.#grown.get(registration) ?? registration;
	}

	/** Adds a delivery durably. It replaces those whose numbers it has. */
	async add(registration: RegisteredDataset, delivery: Delivery): Promise<void> {
		await this.#deliveries.put(`${prefixOf(registration)}${delivery.serial}`, delivery);
		this.#grow(registration, [delivery]);
	}

	#grow(registration: RegisteredDataset, added: readonly Delivery[]): void {
		if (added.length === 0) return;
		const deliveries = added.reduce(withDelivery, deliveriesIn(this.whole(registration)));
		this.#grown.set(registration, joined(registration, deliveries));
	}

	/** Durably binds a job to the deliveries of a dataset. Call it before the job is accepted. */
	async pin(jobId: string, dataset: RegisteredDataset): Promise<void> {
		const pin = { ...rangeField(dataset), version: versionOf(dataset) };
		if (pin.version === USUAL_PIN.version && !this.#pins.has(jobId)) return;
		this.#pins.set(jobId, pin);
		await this.#storedPins.put(jobId, pin);
	}

	/** Undefined if the job's dataset had not grown when it was accepted. */
	rangeOf(jobId: string): DeliveryRange | undefined {
		return this.#pins.get(jobId)?.deliveries;
	}

	/**
	 * Returns the deliveries that a job has pinned, as a dataset.
	 * @throws AlthingError `data.changed`
	 */
	pinned(jobId: string, registration: RegisteredDataset): RegisteredDataset {
		const { deliveries = REGISTRATION, version } = this.#pins.get(jobId) ?? USUAL_PIN;
		const dataset = this.#range(registration, deliveries);
		if (dataset !== undefined && versionOf(dataset) === version) return dataset;
		throw new AlthingError(
			"data.changed",
			`This job was accepted for deliveries of dataset ${registration.name} that have since been replaced. Abort the job and submit a new one.`,
		);
	}

	#range(registration: RegisteredDataset, range: DeliveryRange): RegisteredDataset | undefined {
		const whole = this.#grown.get(registration);
		if (whole === undefined) return registration;
		const chosen = deliveriesIn(whole).filter((one) => isWithin(one, range));
		if (chosen[0]?.first !== range.first || chosen.at(-1)?.last !== range.last) return undefined;
		const known = this.#ranges.get(whole) ?? new Map<string, RegisteredDataset>();
		const key = `${range.first}-${range.last}`;
		if (!known.has(key)) this.#ranges.set(whole, known.set(key, joined(whole, chosen)));
		return known.get(key);
	}
}

/** Returns the deliveries after one was added, or has replaced others. */
export function withDelivery(deliveries: readonly Delivery[], added: Delivery): readonly Delivery[] {
	if (added.first > (deliveries.at(-1)?.last ?? 0)) return [...deliveries, added];
	return [...deliveries.filter((one) => !isWithin(one, added)), added].sort((a, b) => a.first - b.first);
}

/** Identifies the records of a dataset among all that have had its name. */
export function editionOf({ addedAt, deliveries }: RegisteredDataset): string {
	if (deliveries === undefined || latestOf(deliveries).serial === 0) return addedAt;
	return `${addedAt}/${deliveries[0]!.first}-${deliveries.at(-1)!.last}/${latestOf(deliveries).serial}`;
}

/**
 * A dataset without deliveries may be removed and added again during a job, if the same accounts pay for it. Others
 * would lack the charges that pay for later rounds in advance.
 */
function versionOf(dataset: RegisteredDataset): string {
	const edition = editionOf(dataset);
	return edition === dataset.addedAt ? (dataset.deliveryAccounts ?? FIRST_DELIVERY).join() : edition;
}

function prefixOf({ name, addedAt }: RegisteredDataset): string {
	return `${name}/${addedAt}/`;
}
