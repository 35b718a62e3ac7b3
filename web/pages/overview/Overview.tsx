/** The Overview page: pending requests, active jobs, budgets and members. */
import { Facts, Loaded, Notice, Page, Section, Stat, Time } from "../../components/index.ts";
import { counted, formatCount, MISSING } from "../../format.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { UnconfirmedNotice } from "../charter/Charter.tsx";
import { isUnderWay } from "../jobs/JobState.tsx";
import { omittedCount, useJobList } from "../jobs/Jobs.tsx";
import { describeShortfall } from "../node/reach.ts";
import { OpenRequests } from "../registers/SubjectRequests.tsx";
import { WHEN_ASKED } from "../requests/RequestPage.tsx";
import { FullestBudgets, LatestJobs, Members, ROWS } from "./excerpts.tsx";

const WHEN_LINKS_CHANGE = { on: ["peer.", "federation."] };

export function Overview() {
	const node = useQuery("node.status", {}, WHEN_LINKS_CHANGE);
	const federation = useQuery("federation.show", {}, WHEN_LINKS_CHANGE);
	const jobs = useJobList(ROWS);
	const { members, quorum = 0, standing, unconfirmed } = federation.data ?? {};
	const inReach = members?.filter(({ connected }) => connected).length ?? 0;
	const shortfall = federation.data && describeShortfall(federation.data);
	return (
		<Page title="Overview">
			{unconfirmed && <UnconfirmedNotice />}
			{standing === "member" && shortfall && <Notice tone="warning">{shortfall}</Notice>}
			<div class="stats">
				{may("inbox.list") && <WaitingRequests />}
				{may("request.list") && <OpenRequests />}
				<Stat
					label="Active jobs"
					href={href(["jobs"], { view: "under-way" })}
					value={formatCount(jobs.data?.jobs.filter(isUnderWay).length)}
					detail={jobs.data && `${counted(jobs.data.jobs.length + omittedCount(jobs.data), "job")} in total`}
				/>
				<Stat
					label="Reachable members"
					href={href(["peers"])}
					value={members ? `${inReach} of ${members.length}` : MISSING}
					detail={members && `the quorum is ${quorum}`}
				/>
				{may("alert.list") && <FiringAlerts />}
			</div>
			<LatestJobs jobs={jobs} />
			<FullestBudgets />
			<div class="columns">
				<Members federation={federation} />
				<Section title="This node">
					<Loaded query={node}>{(status) => <Identity status={status} />}</Loaded>
				</Section>
			</div>
		</Page>
	);
}

function WaitingRequests() {
	const requests = useQuery("inbox.list", {}, WHEN_ASKED).data?.requests;
	return (
		<Stat
			label="Pending requests"
			href={href(["requests"])}
			value={formatCount(requests?.length)}
			detail="awaiting this organization's decision"
		/>
	);
}

function FiringAlerts() {
	const alerts = useQuery("alert.list", {}, { on: ["alert."], everyMs: 60_000 }).data?.alerts;
	const critical = alerts?.filter(({ severity }) => severity === "critical");
	return (
		<Stat
			label="Firing alerts"
			href={href(["alerts"])}
			value={formatCount(alerts?.length)}
			detail={critical && `${critical.length} critical`}
		/>
	);
}

function Identity({ status }: { readonly status: ResultOf<"node.status"> }) {
	const { organization, federation, version, startedAt, peer } = status;
	return (
		<Facts
			facts={{
				Organization: organization,
				Federation: federation && `${federation.name}, charter version ${federation.charterVersion}`,
				Software: `althing ${version}`,
				Started: <Time at={startedAt} />,
				"Peer id": <code>{peer}</code>,
			}}
		/>
	);
}
