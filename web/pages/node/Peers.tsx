/** The Peers page: connections to the other members, and whether enough of them are reachable. */
import { countReachableWithRecords } from "#node/federation/reachable.ts";
import { failureText, groupFailures, listLinkNotes } from "#node/network/diagnosis/failureText.ts";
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
import { UnconfirmedNotice } from "../charter/Charter.tsx";
import { formatOffset } from "./parts.tsx";
import { describeShortfall } from "./reach.ts";

type Federation = ResultOf<"federation.show">;
type Peer = ResultOf<"peer.list">["peers"][number];
/** A member that has not connected since startup is known only from the charter. */
type Link = Partial<Peer> & Pick<Peer, "peer">;

const LIVE = { on: ["peer.", "federation."], everyMs: 5_000 };

export function Peers() {
	const federation = useQuery("federation.show", {}, LIVE);
	const { error } = federation;
	return (
		<Page title="Peers" description="This node's connections to the other organizations.">
			{error?.facts.candidacy !== undefined ? (
				<Notice tone={error.facts.candidacy === "delivered" && !error.facts.failure ? "warning" : "bad"}>
					<Sentence text={`Not yet a member: ${error.message}`} />
				</Notice>
			) : error?.code === "federation.none" ? (
				<Empty>
					<Sentence text="This node is not in a federation. Create one with `althing federation create`, or join one with `althing federation join`." />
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

function Reach(view: Federation) {
	const { name, charterVersion, members, quorum, corruption, protection, unconfirmed, standing } = view;
	if (standing !== "member")
		return (
			<Notice tone="warning">
				This node is {standing === "former" ? "no longer" : "not yet"} a member of {name}.
			</Notice>
		);
	const reachable = members.filter(({ connected, self }) => connected || self).length;
	const needed = view.neededForRounds;
	const shortfall = describeShortfall(view);
	const marked = members
		.filter(({ withoutRecords }) => withoutRecords)
		.map(({ organization }) => organization);
	return (
		<>
			{shortfall && <Notice tone="bad">{shortfall}</Notice>}
			<div class="stats">
				<Stat label="Federation" value={name} detail={`Charter version ${charterVersion}`} />
				<Stat
					label="Reachable members"
					value={`${reachable} of ${members.length}`}
					detail="Including this node"
				/>
				<Stat label="Quorum" value={quorum} detail={`Assuming ${counted(corruption, "corrupt member")}`} />
				<Stat
					label="Spare members"
					value={Math.max(0, countReachableWithRecords(view) - needed)}
					detail={`A round with default settings needs ${counted(needed, "member")}${marked.length > 0 ? " with records" : ""}`}
				/>
			</div>
			{marked.length > 0 && (
				<p>
					These members have no records, so they do not count toward the number that a job needs:{" "}
					{marked.join(", ")}.
				</p>
			)}
			{unconfirmed ? <UnconfirmedNotice /> : <p>{protection}</p>}
		</>
	);
}

function Links({ members }: Federation) {
	const known = useQuery("peer.list", {}, LIVE);
	const { brokenLinks, upgrades = [] } = useQuery("node.status", {}, LIVE).data ?? {};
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
		<Section title="Connections" description="Traffic is counted since this node started.">
			<Failures peers={known.data?.peers ?? []} />
			{[...upgrades, ...listLinkNotes(brokenLinks)].map((note) => (
				<Notice key={note} tone="warning">
					<Sentence text={note} />
				</Notice>
			))}
			<Loaded query={known}>
				{({ peers }) => (
					<Table
						label="Connections"
						rows={[...new Map([...others, ...peers].map((link) => [link.peer, link])).values()]}
						rowKey={({ peer }) => peer}
						sort={{ by: "Connection" }}
						columns={may("node.resources") ? [...COLUMNS, clock] : COLUMNS}
						empty={
							<Sentence text="There are no other members yet. Invite one with `althing federation invite`." />
						}
					/>
				)}
			</Loaded>
		</Section>
	);
}

function Failures({ peers }: { readonly peers: readonly Peer[] }) {
	const named = peers.map(({ organization, peer, failure }) => ({ name: organization ?? peer, failure }));
	return (
		<>
			{groupFailures(named).map(({ names, failure }) => (
				<Notice key={names} tone="warning">
					Cannot reach {names}: {failureText(failure)}. <Sentence text={failure.advice} />
				</Notice>
			))}
		</>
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
	{
		title: "Connection",
		value: ({ connected }) => Number(connected),
		cell: (link) => <LinkState {...link} />,
	},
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
	{ title: "Last seen", secondary: true, cell: (link) => <Time at={link.lastSeenAt} /> },
	{ title: "Release", secondary: true, value: (link) => link.software, cell: Release },
];

function Release({ software, build }: Link) {
	return (
		<>
			{software}
			{build && <div>Build {build}</div>}
		</>
	);
}

function LinkState({ connected, via, upgrade }: Link) {
	if (via !== undefined) return <Status tone="warning">Relayed</Status>;
	if (connected) return <Status tone="good">Connected</Status>;
	return (
		<>
			<Status tone="bad">Unreachable</Status>
			{upgrade && (
				<div>
					{upgrade.who === "self" ? "This node" : "The peer"} needs {upgrade.to}.
				</div>
			)}
		</>
	);
}
