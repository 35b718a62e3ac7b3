/** The Approvals page: all standing approvals. `#/approvals/ID` shows one, and `#/approvals/new` grants one. */
import { shareText } from "#src/audit/approvalBook.ts";
import {
	type Column,
	Confirm,
	Facts,
	Loaded,
	Meter,
	Notice,
	Page,
	Section,
	Status,
	Table,
	Time,
} from "../../components/index.ts";
import { formatNumber, formatState, formatWords } from "../../format.ts";
import { href, type Route } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { ALL_APPROVALS, Grant } from "./Grant.tsx";

type Detail = ResultOf<"approval.show">;
type Approval = ResultOf<"approval.list">["approvals"][number];

const WHEN_USED = { on: ["job.response", "job.state"], everyMs: 30_000 };

const APPROVALS: Column<Approval>[] = [
	{
		title: "Purpose",
		value: (one) => one.purpose,
		cell: ({ id, purpose }) => <a href={href(["approvals", id])}>{purpose}</a>,
	},
	{ title: "Dataset", value: (one) => one.dataset, secondary: true },
	{ title: "Submitters", value: membersText, secondary: true },
	{ title: "State", value: (one) => one.state, cell: (one) => <State approval={one} /> },
	{ title: "Used", value: (one) => shareText(one.used), secondary: true },
	{ title: "Remaining", value: (one) => (one.state === "active" ? shareText(one.left) : undefined) },
	{ title: "Last day", value: (one) => one.until, cell: ({ until }) => <time class="nowrap">{until}</time> },
];

const JOBS: Column<Detail["jobs"][number]>[] = [
	{
		title: "Job",
		value: (one) => one.name,
		cell: ({ id, name }) => (name === undefined ? id.slice(0, 12) : <a href={href(["jobs", id])}>{name}</a>),
	},
	{ title: "Submitted by", value: (one) => one.submitter, secondary: true },
	{ title: "State", value: ({ state }) => state && formatState(state) },
	{ title: "Amount used", value: (one) => shareText(one.share) },
];

export function Approvals({ path: [id], query }: Route) {
	if (id === undefined) return <ApprovalList />;
	const job = query.get("job") ?? undefined;
	return id === "new" ? <Grant key={job} job={job} /> : <ApprovalPage key={id} id={id} />;
}

function ApprovalList() {
	const list = useQuery("approval.list", {}, WHEN_USED);
	return (
		<Page
			title={ALL_APPROVALS.title}
			description="Approve a project in advance, so that its jobs do not need to be approved one by one."
			actions={
				may("approval.grant") && (
					<a class="button primary" href={href(["approvals", "new"])}>
						Approve a project
					</a>
				)
			}
		>
			<Section title="Projects">
				<Loaded query={list}>
					{({ approvals }) => (
						<Table
							label="Standing approvals"
							rows={approvals}
							columns={APPROVALS}
							rowKey={({ id }) => id}
							empty="No standing approvals."
						/>
					)}
				</Loaded>
			</Section>
			{may("approval.grant") && <JobsToStartFrom />}
		</Page>
	);
}

function JobsToStartFrom() {
	const jobs = useQuery("job.list", {}, WHEN_USED).data?.jobs.filter(
		({ state, singleOrganization }) => !singleOrganization && state !== "rejected",
	);
	if (!jobs?.length) return null;
	return (
		<Section
			title="Start from a job"
			description="Choose a job to copy its purpose, submitter, dataset, columns and technique into a new approval."
		>
			<Table
				label="Jobs to start from"
				rows={jobs}
				rowKey={({ id }) => id}
				pageSize={10}
				columns={[
					{ title: "Job", value: (one) => one.name },
					{ title: "Dataset", value: (one) => one.dataset, secondary: true },
					{ title: "State", value: ({ state }) => formatState(state), secondary: true },
					{ title: "Proposed", value: (one) => one.createdAt, cell: (one) => <Time at={one.createdAt} /> },
					{
						title: "Action",
						cell: ({ id }) => <a href={href(["approvals", "new"], { job: id })}>Approve jobs like this</a>,
					},
				]}
			/>
		</Section>
	);
}

function ApprovalPage({ id }: { readonly id: string }) {
	const query = useQuery("approval.show", { approval: id }, WHEN_USED);
	const approval = query.data;
	return (
		<Page
			title={approval?.purpose ?? "Standing approval"}
			parent={ALL_APPROVALS}
			description={`Standing approval ${approval?.id ?? id}`}
			actions={
				approval && approval.state !== "revoked" && may("approval.revoke") && <Revoke approval={approval} />
			}
		>
			<Loaded query={query}>{(shown) => <Terms approval={shown} />}</Loaded>
		</Page>
	);
}

function Revoke({ approval: { id, purpose } }: { readonly approval: Approval }) {
	return (
		<Confirm
			label="Revoke"
			kind="danger"
			title={`Revoke “${purpose}”?`}
			onConfirm={() => call("approval.revoke", { approval: id })}
		>
			<p>
				This organization will withdraw from all unfinished jobs that this approval covers, and new jobs will
				wait for a decision. Results that were already released cannot be recalled. You cannot undo a
				revocation.
			</p>
		</Confirm>
	);
}

function Terms({ approval }: { readonly approval: Detail }) {
	const { columns, limits, used, revokedAt } = approval;
	const meter = (key: keyof typeof limits, label: string) =>
		limits[key] === 0 ? (
			"None approved"
		) : (
			<Meter
				label={label}
				value={used[key]}
				max={limits[key]}
				text={`${formatNumber(used[key])} of ${formatNumber(limits[key])}`}
			/>
		);
	return (
		<>
			{approval.notices.map((notice) => (
				<Notice key={notice} tone="warning">
					{notice}
				</Notice>
			))}
			<div class="columns">
				<Section title="Terms">
					<Facts
						facts={{
							State: <State approval={approval} />,
							Submitters: membersText(approval),
							Dataset: approval.dataset,
							Columns: columns === "all" ? "All" : columns.join(", ") || "None",
							Techniques: approval.techniques.map(formatWords).join(", "),
							"Last day": `${approval.until} (UTC)`,
							Granted: (
								<>
									<Time at={approval.grantedAt} /> by {approval.grantedBy}
								</>
							),
							Revoked: revokedAt && (
								<>
									<Time at={revokedAt} /> by {approval.revokedBy}
								</>
							),
						}}
					/>
				</Section>
				<Section
					title="Used"
					description="A job counts against these limits as soon as it is accepted. If it never starts, the amount is returned."
				>
					<Facts
						facts={{
							Epsilon: meter("epsilon", "Epsilon used"),
							Delta: limits.epsilon > 0 && meter("delta", "Delta used"),
							"Exact analyses": meter("exactAnalyses", "Exact analyses used"),
						}}
					/>
				</Section>
			</div>
			<Section title="Jobs">
				<Table
					label="Jobs under this approval"
					rows={approval.jobs}
					columns={JOBS}
					rowKey={({ id }) => id}
					empty={`No jobs yet. To use this approval, a job’s description must begin with “${approval.purpose}:”.`}
				/>
			</Section>
		</>
	);
}

function State({ approval: { state } }: { readonly approval: Approval }) {
	return <Status tone={state === "active" ? "good" : "neutral"}>{formatWords(state)}</Status>;
}

function membersText({ members }: Approval): string {
	return members.map(({ organization }) => organization).join(", ");
}
