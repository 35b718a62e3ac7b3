/** Presents deliveries as one dataset, so that passes and job admission need not know of them. */
import { AlthingError } from "#crypto/error.ts";
import { DIGEST_RANGE } from "#src/data/split/splitSurvey.ts";
import { FIRST_DELIVERY } from "#src/privacy/budget/deliveries.ts";
import { accountsOfAll, type Delivery } from "../delivery.ts";
import { publicSizes } from "../publicSize.ts";
import { locationOf, type RegisteredDataset } from "../registered.ts";
import type { FolderFile, FolderLocation } from "../sources/location.ts";

type Digests = Pick<Delivery, "content" | "fingerprint">;

/** Whether {@link deliveriesIn} accepts a dataset. */
export function isExtensible(dataset: RegisteredDataset): boolean {
	return dataset.deliveries !== undefined || findTableLocation(dataset) !== undefined;
}

function findTableLocation(dataset: RegisteredDataset): Delivery["location"] | undefined {
	const location = locationOf(dataset);
	if (location === undefined || !("path" in location) || location.kind === "idx") return undefined;
	return dataset.content === undefined ? undefined : location;
}

/**
 * Returns a dataset's deliveries, oldest first. Its registration is the first.
 * @throws AlthingError `data.cannot_extend`
 */
export function deliveriesIn(dataset: RegisteredDataset): readonly Delivery[] {
	if (dataset.deliveries !== undefined) return dataset.deliveries;
	const { name, addedAt, content, fingerprint, assignment, trainingRows, heldOutRows, persons, capacity } =
		dataset;
	const location = findTableLocation(dataset);
	if (location === undefined || content === undefined)
		throw new AlthingError(
			"data.cannot_extend",
			`Dataset ${name} cannot be extended with deliveries. Only tables in files or folders can be extended, and only if they were not registered by release 0.1. Remove the dataset and add it again. It keeps its budget.`,
			{ name },
		);
	const place = { first: 1, last: 1, serial: 0, addedAt, location };
	const records = { content, fingerprint, assignment, trainingRows, heldOutRows, persons, capacity };
	return [
		{
			...place,
			...records,
			repeatedRows: dataset.repeatedRows ?? 0,
			publicSizes: publicSizes(dataset),
			accounts: dataset.deliveryAccounts ?? FIRST_DELIVERY,
			isDisjoint: true,
			whole: { isStreamed: dataset.streamed !== undefined, persons },
		},
	];
}

/**
 * Returns the dataset that holds exactly these deliveries.
 * @param deliveries consecutive. With a person column they begin with the first, or are all disjoint.
 */
export function joined(dataset: RegisteredDataset, deliveries: readonly Delivery[]): RegisteredDataset {
	const {
		streamed: _streamed,
		inMemory: _inMemory,
		assignment: _assignment,
		capacity: _capacity,
		...common
	} = dataset;
	const total = (count: (delivery: Delivery) => number) =>
		deliveries.reduce((sum, one) => sum + count(one), 0);
	const { whole } = latestOf(deliveries);
	const persons =
		whole.persons && deliveries[0]!.first > 1
			? { training: total((one) => one.persons!.training), heldOut: total((one) => one.persons!.heldOut) }
			: whole.persons;
	return {
		...common,
		...digestsOf(deliveries),
		[whole.isStreamed ? "streamed" : "inMemory"]: joinedLocation(dataset.path, deliveries),
		trainingRows: total((one) => one.trainingRows),
		heldOutRows: total((one) => one.heldOutRows),
		repeatedRows: total((one) => one.repeatedRows),
		...(persons && { persons }),
		deliveryAccounts: accountsOfAll(deliveries),
		deliveries,
	};
}

/** Returns each delivery as a dataset. */
export function partsOf(grown: RegisteredDataset): RegisteredDataset[] {
	return deliveriesIn(grown).map((one) => joined(grown, [one]));
}

/** Returns the digests that an export could have: those of each delivery, and of all up to each. */
export function exportsOf(grown: RegisteredDataset): Digests[] {
	let before: Digests[] = [];
	return deliveriesIn(grown).flatMap((one) => {
		before = [digestsOf([...before, one])];
		return [digestsOf([one]), ...before];
	});
}

/** Returns the delivery that was added or replaced last. */
export function latestOf(deliveries: readonly Delivery[]): Delivery {
	return deliveries.reduce((latest, one) => (one.serial > latest.serial ? one : latest));
}

/** Returns the digests that a survey of all these records would find. */
export function digestsOf(deliveries: readonly Digests[]): Digests {
	const fingerprints = deliveries.flatMap(({ fingerprint }) => fingerprint ?? []);
	return {
		content: deliveries.map(({ content }) => content).reduce(addDigests),
		fingerprint: fingerprints.length === deliveries.length ? fingerprints.reduce(addDigests) : undefined,
	};
}

/** A digest is `COLUMNS/ROWS/SUM`. */
function addDigests(one: string, other: string): string {
	const [columns, rows, sum] = one.split("/");
	const [, otherRows, otherSum] = other.split("/");
	return `${columns}/${Number(rows) + Number(otherRows)}/${(Number(sum) + Number(otherSum)) % DIGEST_RANGE}`;
}

/** @param path names the dataset in messages */
export function joinedLocation(path: string, deliveries: readonly Delivery[]): Delivery["location"] {
	const { location } = deliveries[0]!;
	if (deliveries.length === 1) return location;
	const { mapping, formats } = location;
	const files = deliveries.flatMap(filesOf);
	return {
		kind: "folder",
		path,
		files,
		...(formats && { formats }),
		...(mapping && { mapping }),
	} satisfies FolderLocation;
}

/** Each file is read as its delivery was surveyed, so that no delivery changes the records of another. */
export function filesOf({
	location,
	serial,
	repeatedRows,
	trainingRows,
	heldOutRows,
}: Delivery): FolderFile[] {
	const { texts, columns, formats, mapping, embeddings, ...source } = location;
	const header = source.kind === "folder" ? source.header : undefined;
	const delivery = {
		path: location.path,
		header,
		texts,
		columns,
		formats,
		mapping,
		...(embeddings && { embeddings }),
		numbering: repeatedRows > 0 ? serial : null,
	};
	const files =
		source.kind === "folder" ? source.files : [{ ...source, records: trainingRows + heldOutRows }];
	return files.map((file) => ({ ...file, delivery }));
}
