/** The page of one request, with everything needed to decide on it. */

import { useLayoutEffect, useState } from "preact/hooks";
import { unitText } from "#src/privacy/budget/unitText.ts";
import {
	Code,
	Empty,
	Facts,
	Fold,
	Loaded,
	Meter,
	Notice,
	Page,
	Section,
	Sentence,
	Status,
	Table,
	Time,
} from "../../components/index.ts";
import { formatNumber, formatPercent, formatState } from "../../format.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { DisclosedItems } from "../jobs/Disclosure.tsx";
import { RuleChanges } from "../rules/RuleChanges.tsx";
import { CodeReview } from "./CodeReview.tsx";
import { Columns } from "./Columns.tsx";
import { Decision, KINDS, type Request } from "./Decision.tsx";
import { KeyReport } from "./KeyReport.tsx";
import { NameFile } from "./NameFile.tsx";
import { Trial } from "./Trial.tsx";

export const WHEN_ASKED = {
	on: ["job.approval_wanted", "job.response", "job.state", "federation.", "opening."],
	everyMs: 15_000,
};

const TONES = { accepted: "good", rejected: "bad", pending: "neutral" } as const;

export function RequestPage({ id }: { readonly id: string }) {
	const query = useQuery("inbox.show", { request: id }, WHEN_ASKED);
	const request = query.data;
	return (
		<Page
			title={request?.title ?? "Request"}
			parent={{ title: "Requests", href: href(["requests"]) }}
			description={
				request && (
					<>
						{KINDS[request.kind].name} · requested by <strong>{request.askedBy}</strong>{" "}
						{request.askedAt && <Time at={request.askedAt} />}
					</>
				)
			}
			actions={request && !request.brief && <Choice request={request} />}
		>
			{query.error?.code === "inbox.not_found" ? (
				<Empty>This request is not pending. It may have been decided or withdrawn.</Empty>
			) : (
				<Loaded query={query}>{(shown) => <Grounds request={shown} />}</Loaded>
			)}
		</Page>
	);
}

function NamedFacts({ facts }: Pick<Request, "facts">) {
	return <Facts facts={Object.fromEntries(facts.map(({ name, text }) => [name, text]))} />;
}

/** Changing the key closes an open dialog. A colleague may approve the job, which can then halt under the same id. */
function Choice({ request }: { readonly request: Request }) {
	return <Decision key={`${request.kind} ${request.id}`} request={request} />;
}

/** What no approver may miss. */
function Alerts({ request }: { readonly request: Request }) {
	const { refusal, warnings } = request;
	return (
		<>
			{refusal && <Notice tone="bad">This request cannot be approved: {refusal}</Notice>}
			{request.trial && <Trial {...request.trial} />}
			{warnings.map((warning) => (
				<Notice key={warning} tone="warning">
					<Sentence text={warning} />
				</Notice>
			))}
		</>
	);
}

function Brief({ request }: { readonly request: Request }) {
	const lines = request.brief?.map(({ name, text, isQuoted }) => [
		name,
		isQuoted ? <q key={name}>{text}</q> : text,
	]);
	return (
		<Section
			title="In short"
			description="Your node generated this summary. Text in quotation marks was written by the requester."
		>
			<div class="brief">
				<Facts facts={Object.fromEntries(lines ?? [])} />
			</div>
			<Alerts request={request} />
			<div class="row">
				<Choice request={request} />
			</div>
		</Section>
	);
}

/** Opens one part at a time. What an approver must not miss is in the brief. */
function Statement({ request: { disclosure, facts, spec } }: { readonly request: Request }) {
	const [open, setOpen] = useState<string>();
	const parts = {
		"What this job reveals": disclosure && <DisclosedItems disclosure={disclosure} />,
		"Request details": <NamedFacts facts={facts} />,
		"Signed job specification": <Code>{JSON.stringify(spec, null, "\t")}</Code>,
	};
	// Closing a long part above can move the opened one off the screen.
	useLayoutEffect(() => {
		if (open) document.querySelector(".fold :focus")?.scrollIntoView({ block: "nearest" });
	}, [open]);
	return (
		<div class="folds">
			{Object.entries(parts).map(([title, body]) => (
				<Fold
					key={title}
					title={title}
					isOpen={open === title}
					onToggle={() => setOpen(open === title ? undefined : title)}
				>
					{body}
				</Fold>
			))}
		</div>
	);
}

function Grounds({ request }: { readonly request: Request }) {
	const { id, kind, brief, stated, budget, decisions, spec } = request;
	return (
		<>
			{brief ? <Brief request={request} /> : <Alerts request={request} />}
			{kind === "job" && (spec?.followedBy ?? spec?.takesFile) !== undefined && (
				<NameFile job={id} needsFile={request.needsFile === true} />
			)}
			<Columns {...request} />
			{brief && <Statement request={request} />}
			{request.differences && (
				<Section title="Changed rules">
					<RuleChanges differences={request.differences} label="Differences" />
				</Section>
			)}
			{request.code && <CodeReview {...request.code} />}
			<div class="columns">
				<div class="stack">
					{!brief && (
						<Section title="Request details">
							<NamedFacts facts={request.facts} />
						</Section>
					)}
					{kind === "job" && may("job.approve") && <KeyReport job={id} />}
					{spec && (
						<Section title="Purpose of the dataset">
							{stated.length > 0 ? (
								<NamedFacts facts={stated} />
							) : (
								<p class="muted">No purpose or legal basis has been recorded for this dataset.</p>
							)}
						</Section>
					)}
				</div>
				{decisions.length > 0 && (
					<div class="stack">
						{budget && <Cost {...budget} />}
						<Decisions decisions={decisions} />
						{kind === "job" && may("inbox.forecast") && <Utility id={id} />}
					</div>
				)}
			</div>
		</>
	);
}

function Cost({ epsilonBefore, epsilonAfter, epsilonLimit, delta, unit }: NonNullable<Request["budget"]>) {
	const added = epsilonAfter - epsilonBefore;
	const left = epsilonLimit - epsilonAfter;
	return (
		<Section
			title="Privacy cost"
			description={`The epsilon of the dataset’s budget account is shown ${unitText({ unit })}, at delta ${formatNumber(delta)}. It does not include rounds that other jobs have yet to run.`}
		>
			<Meter
				label="Spent after this job"
				value={epsilonBefore}
				pending={added}
				max={epsilonLimit}
				text={`${formatNumber(epsilonAfter)} of ${formatNumber(epsilonLimit)}`}
			/>
			<Facts
				facts={{
					"Spent so far": formatNumber(epsilonBefore),
					"This job adds": formatNumber(added),
					[left < 0 ? "Over the limit by" : "Left afterwards"]: (
						<strong>{formatNumber(Math.abs(left))}</strong>
					),
				}}
			/>
		</Section>
	);
}

function Decisions({ decisions }: Pick<Request, "decisions">) {
	return (
		<Section title="Members' decisions">
			<Table
				label="Decisions"
				rows={decisions}
				rowKey={({ peer }) => peer}
				pageSize={10}
				columns={[
					{
						title: "Organization",
						value: ({ organization, self }) => (self ? `${organization} (you)` : organization),
					},
					{
						title: "Decision",
						value: ({ decision }) => formatState(decision),
						cell: ({ decision, reason }) => (
							<>
								<Status tone={TONES[decision]}>{formatState(decision)}</Status> {reason}
							</>
						),
					},
				]}
			/>
		</Section>
	);
}

/** Renders nothing for a job that trains no model. */
function Utility({ id }: { readonly id: string }) {
	const query = useQuery("inbox.forecast", { request: id }, { once: true });
	const { forecast, noForecast } = query.data ?? {};
	if (query.data && !forecast && !noForecast) return null;
	const isAccuracy = forecast?.measure === "accuracy";
	const format = isAccuracy ? formatPercent : formatNumber;
	return (
		<Section
			title="Expected utility"
			description="This estimate is simulated without your records, and uses no privacy budget."
		>
			<Loaded query={query}>
				{() =>
					forecast ? (
						<Facts
							facts={{
								[isAccuracy ? "Accuracy" : "Mean error"]: <strong>{format(forecast.value)}</strong>,
								[forecast.basis === "public_records" ? "95% interval" : "Approximate range"]: forecast.band
									.map(format)
									.join(" to "),
								"Based on": `${forecast.restsOn}, with all ${forecast.participants} members taking part`,
							}}
						/>
					) : (
						<p class="muted">No forecast: {noForecast}.</p>
					)
				}
			</Loaded>
		</Section>
	);
}
