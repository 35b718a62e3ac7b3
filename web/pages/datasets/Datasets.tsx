/** The Datasets page: own datasets and the members' published schemas. `#/datasets/NAME` shows one. */
import { Confirm, Loaded, Notice, Page, Section, Status, Table } from "../../components/index.ts";
import { counted } from "../../format.ts";
import { href, type Route } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { Differences } from "./Differences.tsx";
import { NoDatasets, REGISTER_HREF } from "./NoDatasets.tsx";
import { OwnDataset } from "./OwnDataset.tsx";
import { Register } from "./Register.tsx";

type Listing = ResultOf<"data.offers">;
type Row = ReturnType<typeof rowsOf>[number];

const LIVE = { on: ["data.", "federation.", "peer."], everyMs: 30_000 };

const NAME = {
	title: "Dataset",
	value: ({ name }: Row) => name,
	cell: ({ name }: Row) => <a href={href(["datasets", name])}>{name}</a>,
};
const UNIT = { title: "Unit of privacy", value: ({ unit }: Row) => unit };

export function Datasets({ path }: Route) {
	if (href(["datasets", ...path]) === REGISTER_HREF) return <Register />;
	const [name] = path;
	return name === undefined ? <DatasetList /> : <DatasetPage key={name} name={name} />;
}

function DatasetList() {
	const listing = useQuery("data.offers", {}, LIVE);
	return (
		<Page
			title="Datasets"
			description="This organization's datasets, and the schemas that members publish."
			actions={
				may("data.add") && (
					<a class="button primary" href={REGISTER_HREF}>
						Register a file
					</a>
				)
			}
		>
			<Loaded query={listing}>
				{(data) => (
					<>
						<OwnDatasets {...data} />
						<Section title="Published in the federation">
							<Offers {...data} />
						</Section>
					</>
				)}
			</Loaded>
		</Page>
	);
}

function DatasetPage({ name }: { readonly name: string }) {
	const listing = useQuery("data.offers", { name }, LIVE);
	const own = rowsOf(listing.data?.datasets ?? []).find(({ self }) => self);
	const actions = own && (
		<>
			{may("data.publish") && listing.data!.members.length > 0 && <Publish {...own} />}
			{may("job.submit") && (
				<a class="button primary" href={href(["new-job"], { dataset: name })}>
					Use in a job
				</a>
			)}
		</>
	);
	return (
		<Page title={name} parent={{ title: "Datasets", href: href(["datasets"]) }} actions={actions}>
			{own && <OwnDataset name={name} />}
			<Loaded query={listing}>
				{(data) =>
					data.datasets.map(({ reference, holders, parts = [] }) => (
						<>
							<Section title="Published by">
								<Offers {...data} />
							</Section>
							<Section title="Differences">
								<Differences reference={reference.organization} members={holders} />
							</Section>
							<Section title={`Schema of ${reference.organization}`}>
								<Table
									label="Schema"
									rows={parts}
									rowKey={({ part }) => part}
									columns={[
										{ title: "Part", value: (one) => one.part },
										{ title: "Definition", value: (one) => one.value },
									]}
								/>
							</Section>
						</>
					))
				}
			</Loaded>
		</Page>
	);
}

function OwnDatasets({ members, datasets }: Listing) {
	const action = { title: "Action", cell: (row: Row) => <Publish {...row} /> };
	return (
		<Section title="This organization">
			<Table
				label="Own datasets"
				rows={rowsOf(datasets).filter(({ self }) => self)}
				rowKey={({ name }) => name}
				empty={<NoDatasets />}
				columns={[
					NAME,
					UNIT,
					{ title: "Schema", value: ({ published }) => (published ? "Published" : "Not published") },
					...(may("data.publish") && members.length > 0 ? [action] : []),
				]}
			/>
		</Section>
	);
}

function Publish({ name, published, warning }: Row) {
	const label = published ? "Unpublish" : "Publish";
	return (
		<Confirm
			label={label}
			title={`${label} the schema of ${name}?`}
			onConfirm={() =>
				published
					? call("data.unpublish", { name })
					: call("data.publish", { name, accept: warning !== undefined })
			}
		>
			<p>
				{published
					? "Other members will no longer list the schema, but they may have kept a copy."
					: "Current and future members will see the dataset’s name, columns, descriptions, bounds and categories. Its size and location are not sent."}
			</p>
			{warning && !published && <Notice tone="warning">{warning}</Notice>}
		</Confirm>
	);
}

function Offers({ members, datasets }: Listing) {
	const unsure = members.filter(({ known, connected }) => !known || !connected);
	return (
		<>
			{unsure.length > 0 && (
				<Notice tone="neutral">
					This node has no up-to-date list of schemas from{" "}
					{unsure.map(({ organization }) => organization).join(", ")}. They may be offline or running an older
					release.
				</Notice>
			)}
			<Table
				label="Published schemas"
				rows={rowsOf(datasets).filter(({ published }) => published)}
				rowKey={({ name, peer }) => `${name} ${peer}`}
				empty={
					members.length === 0
						? "This node is not a member of a federation."
						: "No schemas have been published."
				}
				columns={[
					NAME,
					{ title: "Member", value: (one) => one.organization },
					{ ...UNIT, secondary: true },
					{ title: "Schema", value: (one) => one.differences.length, cell: (one) => <Likeness {...one} /> },
				]}
			/>
		</>
	);
}

function Likeness({ peer, reference, differences: { length } }: Row) {
	if (peer === reference.peer) return <Status tone="neutral">Reference</Status>;
	if (length === 0) return <Status tone="good">Same as {reference.organization}</Status>;
	return (
		<Status tone="warning">
			{counted(length, "difference")} from {reference.organization}
		</Status>
	);
}

function rowsOf(datasets: Listing["datasets"]) {
	return datasets.flatMap(({ name, reference, holders }) =>
		holders.map((one) => ({ ...one, name, reference })),
	);
}
