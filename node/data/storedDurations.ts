/** Finds the units in which registered datasets read durations, for their owners and for predictions. */
import { setTimeout as delay } from "node:timers/promises";
import { AlthingError } from "../../crypto/error.ts";
import { locationOf, type RegisteredDataset } from "./registered.ts";
import { type DurationReading, mayHoldDurations } from "./sources/durationUnits.ts";
import { isOnDisk, type StreamedLocation, type StreamSettings } from "./sources/location.ts";
import type { DataStreams } from "./streaming/streams.ts";

/** A file that was touched is compared with its digest first, which can take long. */
const WAIT_MS = 10_000;

export class StoredDurations {
	readonly #streams: Pick<DataStreams, "durations">;
	readonly #settings: StreamSettings;
	readonly #found = new WeakMap<StreamedLocation, Promise<readonly DurationReading[]>>();

	constructor(streams: Pick<DataStreams, "durations">, settings: StreamSettings) {
		this.#streams = streams;
		this.#settings = settings;
	}

	/** Returns the distinct readings, the latest delivery's first. Files that cannot be opened now have none. */
	async find(dataset: RegisteredDataset): Promise<DurationReading[]> {
		const locations = dataset.deliveries?.map(({ location }) => location) ?? [locationOf(dataset)];
		const late = delay(WAIT_MS, [], { ref: false });

		const found = new Map<string, DurationReading>();
		for (const location of locations.toReversed()) {
			if (location === undefined || !isOnDisk(location) || !mayHoldDurations(location)) continue;
			const readings: readonly DurationReading[] = await Promise.race([this.#read(location, dataset), late]);
			for (const reading of readings) found.set(JSON.stringify(reading), reading);
		}
		return [...found.values()];
	}

	#read(location: StreamedLocation, { description }: RegisteredDataset): Promise<readonly DurationReading[]> {
		return this.#found.getOrInsertComputed(location, () =>
			this.#streams.durations({ location, description, settings: this.#settings }).then(
				({ readings }) => readings,
				(error: unknown) => {
					this.#found.delete(location);
					if (error instanceof AlthingError) return [];
					throw error;
				},
			),
		);
	}
}
