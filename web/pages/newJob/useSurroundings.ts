/** Loads what the job form needs to know from the node. */
import type { DatasetSchema } from "#src/data/schema.ts";
import { call } from "../../rpc/call.ts";
import { type Query, useLatest, useLive } from "../../rpc/hooks.ts";
import type { Dataset } from "./columns.ts";
import { findExactRefusals } from "./exactRefusals.ts";
import type { Surroundings } from "./surroundings.ts";

/**
 * Returns the surroundings of a dataset, which are null if there is none. While another dataset loads, they stay those
 * of the last, so that the form keeps its focus.
 * @param wanted the dataset's name. The default is the first of this organization's own.
 */
export function useSurroundings(wanted: string | undefined): Query<Surroundings | null> {
	const query = useLive(wanted ?? "", (signal) => load(wanted, signal), {
		on: ["data.", "federation.", "peer."],
	});
	return { ...query, data: useLatest(query.data) };
}

/** Returns the known datasets and the members. */
export function loadOffers(signal: AbortSignal) {
	return call("data.offers", {}, signal);
}

async function load(wanted: string | undefined, signal: AbortSignal): Promise<Surroundings | null> {
	const offers = await loadOffers(signal);
	const listed = offers.datasets.toSorted((a, b) => Number(b.reference.self) - Number(a.reference.self));
	const chosen = listed.find(({ name }) => name === wanted) ?? listed[0];
	if (chosen === undefined) return null;

	const dataset = await (chosen.reference.self ? loadOwn : loadPublished)(chosen.name, signal);
	return {
		dataset,
		exactRefusals: await findExactRefusals(dataset, signal),
		datasets: new Map(
			listed.map(({ name, reference }) => [name, reference.self ? name : `${name} (at other members)`]),
		),
		members: offers.members,
	};
}

async function loadOwn(name: string, signal: AbortSignal): Promise<Dataset> {
	const { records, columns } = await call("data.show", { name }, signal);
	return { name, schema: records as DatasetSchema, header: columns.map((column) => column.name) };
}

async function loadPublished(name: string, signal: AbortSignal): Promise<Dataset> {
	const { reference, holders } = (await call("data.offers", { name }, signal)).datasets[0]!;
	const { schema } = holders.find(({ peer }) => peer === reference.peer)!;
	return { name, schema: schema as DatasetSchema, header: undefined };
}
