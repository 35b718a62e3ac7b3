/** The page of one job. */

import { useMemo } from "preact/hooks";
import { distinctName } from "#src/audit/memberNames.ts";
import { labelOfJob } from "#src/techniques/training/evaluation/qualityText.ts";
import { smoothed } from "#src/techniques/training/evaluation/smoothing.ts";
import {
	Confirm,
	Facts,
	Field,
	Loaded,
	Notice,
	Page,
	Section,
	Sentence,
	Stat,
	Table,
	Time,
} from "../../components/index.ts";
import { formatCount, formatState, formatWords } from "../../format.ts";
import { href } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { Cost } from "../models/Cost.tsx";
import { Estimate } from "../models/Estimate.tsx";
import { Quality } from "../models/Quality.tsx";
import { DisclosedItems, Disclosure, privacyText } from "./Disclosure.tsx";
import { FollowingTraining } from "./FollowingTraining.tsx";
import { Answer, Charts, NoiseNotice, namesIn, RoundTable } from "./History.tsx";
import { describePhase, isUnderWay, JobState, roundsText, techniqueName } from "./JobState.tsx";
import { Now } from "./Now.tsx";
import { Report } from "./Report.tsx";
import { caveat, evaluatedRounds, headline, type Job, measuresIn } from "./rounds.ts";
import { labeledFacts, settingsOf } from "./settings.ts";
import { useJobs } from "./useJobs.ts";

type Props = { readonly job: Job };

export function JobPage({ id }: { readonly id: string }) {
	const query = useJobs([id]);
	const job = query.data?.[0];
	return (
		<Page
			title={job?.name ?? "Job"}
			parent={{ title: "Jobs", href: href(["jobs"]) }}
			actions={job && <Actions job={job} />}
			description={
				job && (
					<>
						<span role="status">
							<JobState state={job.state} />
						</span>{" "}
						{techniqueName(job)} on {job.dataset}, proposed by {namesIn(job)(job.proposer)}{" "}
						<Time at={job.createdAt} />
					</>
				)
			}
		>
			<Loaded query={query}>{([job]) => <Course job={job!} />}</Loaded>
		</Page>
	);
}

function Course({ job: given }: Props) {
	const job = useMemo(() => ({ ...given, history: smoothed(given.history) }), [given]);
	const { history, disclosure } = job;
	const rounds = evaluatedRounds(job);
	const hasParts = Boolean(job.presentation?.result?.sections?.length);
	const stats = history.length > 0 && (
		<div class="stats">
			<Stat label="Rounds" value={roundsText(job)} detail={describePhase(job)} />
			{measuresIn(rounds).map((measure) => (
				<Stat
					key={measure.title}
					label={measure.title}
					value={<Estimate text={headline(measure, rounds)} />}
					detail={caveat(measure, job)}
				/>
			))}
		</div>
	);
	// Such a job measures its model only once, which makes no curve.
	const charted = job.progress === undefined ? history : history.filter(({ stoppedEarly }) => !stoppedEarly);
	const charts = charted.length > 1 && <Charts jobs={[{ history: charted }]} />;
	const appendices = [
		disclosure && {
			title: "What this job reveals",
			body: <DisclosedItems disclosure={disclosure} />,
		},
		history[0] && {
			title: "Rounds",
			body: (
				<>
					{stats}
					{charts}
					<RoundTable job={job} />
				</>
			),
		},
	].filter((part) => part !== undefined);
	return (
		<>
			{job.reason && !isUnderWay(job) && (
				<Notice tone={job.state === "failed" ? "bad" : "warning"}>
					{formatState(job.state)}: {job.reason}
				</Notice>
			)}
			{job.held && (
				<Notice tone="warning">
					{job.held.message}{" "}
					{job.held.part && (
						<a href={href(["jobs", job.held.part])}>Figures and report of the other analyses</a>
					)}
				</Notice>
			)}
			{job.fileWarnings?.map((warning) => (
				<Notice key={warning} tone="warning">
					<Sentence text={warning} />
				</Notice>
			))}
			{job.notices?.map((notice) => (
				<Notice key={notice} tone="neutral">
					Note: {notice}
				</Notice>
			))}
			{job.spec.followedBy !== undefined && <FollowingTraining job={job.id} />}
			{!hasParts && stats}
			{isUnderWay(job) && <Now job={job.id} />}
			{job.presentation?.result && <Answer job={job} result={job.presentation.result} />}
			<Quality metrics={job.finalEvaluation} label={labelOfJob(job)} guarantee={job.promise} />
			<Cost cost={job.modelCost} />
			{(job.state === "completed" || hasParts) && <Report job={job} appendices={appendices} />}
			{job.neighbours && (
				<p class="muted">
					Gossip training has no global model. Loss and accuracy are computed on this organization's own
					records without noise, so only admins and privacy officers can see them.
				</p>
			)}
			<NoiseNotice job={job} />
			{!hasParts && (
				<>
					{charts}
					{history.length > 0 && (
						<Section title="Rounds">
							<RoundTable job={job} />
						</Section>
					)}
					{disclosure && <Disclosure disclosure={disclosure} />}
				</>
			)}
			<About job={job} />
		</>
	);
}

function About({ job }: Props) {
	const { secureSum, parameters } = job;
	const settings = settingsOf(job.spec);
	const kind = job.presentation?.subject;
	return (
		<div class="columns">
			<Section title="Specification">
				<Facts
					facts={{
						Purpose: settings.get("description"),
						...labeledFacts(job.presentation?.derivation),
						Computes: kind && formatWords(kind),
						Parameters: parameters && formatCount(parameters),
						Privacy: privacyText(job),
						"Keys tested against your records": job.keysQueried !== undefined && formatCount(job.keysQueried),
						"Secure aggregation":
							secureSum &&
							`At least ${secureSum.minimumSurvivors} of ${secureSum.participants} participants; ${secureSum.assumedCorrupt} assumed corrupt`,
						Id: <code>{job.id}</code>,
					}}
				/>
				<details>
					<summary>All settings</summary>
					<Facts facts={Object.fromEntries(settings)} />
				</details>
			</Section>
			<Section title="Decisions">
				{(job.submittedBy ?? job.decidedBy) && (
					<Facts facts={{ "Submitted by": job.submittedBy, "Decided on this node by": job.decidedBy }} />
				)}
				<Table
					label="Decisions"
					rows={job.participants}
					rowKey={({ peer }) => peer}
					pageSize={10}
					sort={{ by: "Organization" }}
					columns={[
						{ title: "Organization", value: (one) => distinctName(job.participants, one.peer) },
						{
							title: "Decision",
							value: (one) => `${formatState(one.decision)}${one.reason ? `: ${one.reason}` : ""}`,
						},
					]}
				/>
			</Section>
		</div>
	);
}

function Actions({ job }: Props) {
	const self = useQuery("node.status", {}).data?.peer;
	const { id, state, name } = job;
	return (
		<>
			{may("job.approve") && state === "proposed" && job.here && (
				<a class="button primary" href={href(["requests", id])}>
					Decide
				</a>
			)}
			{may("approval.grant") && state === "completed" && !job.singleOrganization && (
				<a class="button" href={href(["approvals", "new"], { job: id })}>
					Approve jobs like this
				</a>
			)}
			{job.model && (
				<a class="button" href={href(["models", id])}>
					Model
				</a>
			)}
			{job.history.length > 1 && (
				<a class="button" href={href(["compare"], { jobs: id })}>
					Compare
				</a>
			)}
			{may("job.resume") && (state === "failed" || state === "waiting") && (
				<Confirm label="Resume" title={`Resume ${name}?`} onConfirm={() => call("job.resume", { job: id })}>
					<p>This node resumes the job from its last certified round.</p>
				</Confirm>
			)}
			{may("job.abort") && self !== undefined && (isUnderWay(job) || state === "failed") && (
				<Confirm
					label="Abort"
					kind="danger"
					title={`Abort ${name}?`}
					onConfirm={({ reason }) => call("job.abort", { job: id, reason: reason || undefined })}
				>
					<p>
						{job.proposer === self || (job.technique === "study" && job.decision === "accepted")
							? "This permanently ends the job at every organization."
							: "This organization will leave the job. The other participants may continue."}{" "}
						Budget that is already spent is not refunded.
					</p>
					<Field label="Reason" hint="The reason is sent to the other organizations.">
						<input name="reason" maxLength={500} />
					</Field>
				</Confirm>
			)}
		</>
	);
}
