/** The other members, the links to them, and whether enough are in reach to decide. */
import {
	type Column,
	Empty,
	Loaded,
	Notice,
	Page,
	Section,
	Sentence,
	Stat,
	Status,
	Table,
	Time,
} from "../../components/index.ts";
import { counted, formatBytes, formatDuration } from "../../format.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { formatOffset } from "./parts.tsx";

type Federation = ResultOf<"federation.show">;
type Peer = ResultOf<"peer.list">["peers"][number];
/** Of a member that has not connected since the start, only the charter knows. */
type Link = Partial<Peer> & Pick<Peer, "peer">;

const CHANGES = { on: ["peer.", "federation."] };
const LIVE = { ...CHANGES, everyMs: 5_000 };

export function Peers() {
	const federation = useQuery("federation.show", {}, CHANGES);
	return (
		<Page title="Peers" description="The other organizations, as this node sees them.">
			{federation.error?.code === "federation.none" ? (
				<Empty>
					<Sentence text="This node belongs to no federation. Found one with `althing federation create`, or join one with `althing federation join`." />
				</Empty>
			) : (
				<Loaded query={federation}>
					{(view) => (
						<>
							<Reach {...view} />
							<Links {...view} />
						</>
					)}
				</Loaded>
			)}
		</Page>
	);
}

function Reach({ name, charterVersion, members, quorum, corruption, protection, standing }: Federation) {
	if (standing !== "member")
		return (
			<Notice tone="warning">
				This node is {standing === "former" ? "no longer" : "not yet"} a member of {name}.
			</Notice>
		);
	const reachable = members.filter(({ connected, self }) => connected || self).length;
	const spare = reachable - quorum;
	return (
		<>
			{spare < 0 && (
				<Notice tone="bad">No quorum. Rounds and decisions wait for {counted(-spare, "more member")}.</Notice>
			)}
			<div class="stats">
				<Stat label="Federation" value={name} detail={`Charter version ${charterVersion}`} />
				<Stat
					label="Members in reach"
					value={`${reachable} of ${members.length}`}
					detail="This node included"
				/>
				<Stat label="Quorum" value={quorum} detail={`Assuming ${counted(corruption, "corrupt member")}`} />
				<Stat label="May still go down" value={Math.max(0, spare)} detail="Before decisions stop" />
			</div>
			<p>{protection}</p>
		</>
	);
}

function Links({ members }: Federation) {
	const known = useQuery("peer.list", {}, LIVE);
	const clocks = useQuery("node.resources", {}, LIVE).data?.clock.members;
	const aheadMs = (link: Link) => clocks?.find(({ peer }) => peer === link.peer)?.aheadMs;
	const clock: Column<Link> = {
		title: "Clock",
		secondary: true,
		numeric: true,
		value: aheadMs,
		cell: (link) => formatOffset(aheadMs(link)),
	};
	const others: Link[] = members.filter(({ self }) => !self);
	return (
		<Section title="Links" description="Bytes are counted since this node started.">
			<Loaded query={known}>
				{({ peers }) => (
					<Table
						label="Links"
						rows={[...new Map([...others, ...peers].map((link) => [link.peer, link])).values()]}
						rowKey={({ peer }) => peer}
						sort={{ by: "Link" }}
						columns={may("node.resources") ? [...COLUMNS, clock] : COLUMNS}
						empty={
							<Sentence text="There is no other member yet. Invite one with `althing federation invite`." />
						}
					/>
				)}
			</Loaded>
		</Section>
	);
}

const COLUMNS: Column<Link>[] = [
	{
		title: "Organization",
		value: (link) => link.organization,
		cell: ({ organization = "Not a member", peer, addresses = [] }) => (
			<details>
				<summary>{organization}</summary>
				{[peer, ...addresses].map((line) => (
					<div key={line} class="muted">
						<code>{line}</code>
					</div>
				))}
			</details>
		),
	},
	{ title: "Link", value: ({ connected }) => Number(connected), cell: (link) => <LinkState {...link} /> },
	{
		title: "Round trip",
		numeric: true,
		value: (link) => link.rttMs,
		cell: ({ connected, rttMs }) =>
			connected && rttMs !== undefined ? formatDuration(rttMs / 1000) : undefined,
	},
	{
		title: "Received",
		numeric: true,
		secondary: true,
		value: (link) => link.bytesIn,
		cell: (link) => formatBytes(link.bytesIn),
	},
	{
		title: "Sent",
		numeric: true,
		secondary: true,
		value: (link) => link.bytesOut,
		cell: (link) => formatBytes(link.bytesOut),
	},
	{ title: "Last heard", secondary: true, cell: (link) => <Time at={link.lastSeenAt} /> },
	{ title: "Release", secondary: true, value: (link) => link.software },
];

function LinkState({ connected, upgrade }: Link) {
	if (connected) return <Status tone="good">Connected</Status>;
	return (
		<>
			<Status tone="bad">Unreachable</Status>
			{upgrade && (
				<div>
					{upgrade.who === "self" ? "This node" : "It"} needs {upgrade.to} or later.
				</div>
			)}
		</>
	);
}
