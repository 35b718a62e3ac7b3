/** The Requests page: everything that needs a person's decision. `#/requests/ID` shows one request. */
import { useEffect } from "preact/hooks";
import { type Column, Loaded, Notice, Page, Section, Status, Table, Time } from "../../components/index.ts";
import { formatWords } from "../../format.ts";
import { href, type Route } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { KINDS, lastDecision } from "./Decision.tsx";
import { RequestPage, WHEN_ASKED } from "./RequestPage.tsx";

const OF_MEMBERS: Column<ResultOf<"inbox.list">["requests"][number]>[] = [
	{
		title: "Request",
		value: (one) => one.title,
		cell: ({ id, title }) => <a href={href(["requests", id])}>{title}</a>,
	},
	{ title: "Kind", value: (one) => KINDS[one.kind].name, secondary: true },
	{ title: "Requested by", value: (one) => one.askedBy },
	{ title: "Summary", value: (one) => one.summary, secondary: true },
	{ title: "Requested", value: (one) => one.askedAt, cell: (one) => <Time at={one.askedAt} /> },
	{
		title: "Expires",
		value: (one) => one.expiresAt,
		cell: (one) => <Time at={one.expiresAt} />,
		secondary: true,
	},
];

const OF_INDIVIDUALS: Column<ResultOf<"request.list">["requests"][number]>[] = [
	{
		title: "Reference",
		value: (one) => one.reference,
		cell: (one) => <span class="nowrap">{one.reference}</span>,
	},
	{ title: "Right", value: (one) => formatWords(one.right) },
	{ title: "Provision", value: (one) => one.provision, secondary: true },
	{ title: "Dataset", value: (one) => one.dataset, secondary: true },
	{
		title: "Due",
		value: (one) => one.dueOn,
		cell: ({ dueOn, standing }) => (
			<>
				<time>{dueOn}</time> {standing === "overdue" && <Status tone="bad">Overdue</Status>}
			</>
		),
	},
];

export function Requests({ path: [id] }: Route) {
	return id === undefined ? <Inbox /> : <RequestPage key={id} id={id} />;
}

function Inbox() {
	const inbox = useQuery("inbox.list", {}, WHEN_ASKED);
	const individuals = useQuery("request.list", {}, { everyMs: 60_000 });
	useEffect(
		() => () => {
			lastDecision.value = undefined;
		},
		[],
	);
	return (
		<Page title="Requests" description="Requests that need this organization’s decision.">
			{lastDecision.value && <Notice tone="good">{lastDecision.value}</Notice>}
			<Section title="From the federation">
				<Loaded query={inbox}>
					{({ requests }) => (
						<Table
							label="Pending requests"
							rows={requests}
							columns={OF_MEMBERS}
							rowKey={({ id }) => id}
							empty="No pending requests. Jobs, queries, charter changes and decryption requests appear here."
						/>
					)}
				</Loaded>
			</Section>
			<Section
				title="From individuals"
				description={
					<>
						Record and close these in the{" "}
						<a href={href(["registers", "requests"])}>register of subject requests</a>.
					</>
				}
			>
				<Loaded query={individuals}>
					{({ requests }) => (
						<Table
							label="Requests from individuals"
							rows={requests.filter(({ closedOn }) => closedOn === null)}
							columns={OF_INDIVIDUALS}
							rowKey={({ reference }) => reference}
							empty="No open requests."
						/>
					)}
				</Loaded>
			</Section>
		</Page>
	);
}
