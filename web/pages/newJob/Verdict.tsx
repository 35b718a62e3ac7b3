/** The node's verdict on a job file, the job's cost and the submit button. */

import { Confirm, Facts, Failure, Meter, Notice, Section, Sentence, Status } from "../../components/index.ts";
import { counted, formatBytes, formatCount, formatNumber } from "../../format.ts";
import { href, navigate } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import type { RpcError } from "../../rpc/error.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { Differences } from "../datasets/Differences.tsx";
import { DisclosedItems, privacyText } from "../jobs/Disclosure.tsx";
import { labeledFacts } from "../jobs/settings.ts";

const MAX_UNFOLDED_CHARACTERS = 160;

type Check = ResultOf<"job.check">;

interface VerdictProps extends Omit<Check, "problems"> {
	readonly problems: readonly string[];
	readonly error: RpcError | undefined;
	readonly isCurrent: boolean;
	/** Whether the job runs without this organization, which lacks the dataset. */
	readonly isForOthers: boolean;
}

export function Verdict({
	problems,
	notices = [],
	notes = [],
	unapprovedNote,
	spec,
	cost,
	plan,
	schemas,
	error,
	isCurrent,
	isForOthers,
}: VerdictProps) {
	const submit = async () => navigate(href(["jobs", (await call("job.submit", { spec: spec ?? {} })).id]));
	const status = isCurrent ? (
		<Status tone={spec ? "good" : "bad"}>
			{spec ? "Ready to submit" : counted(problems.length, "problem")}
		</Status>
	) : (
		<Status tone="neutral">{error ? "Not checked" : "Checking"}</Status>
	);
	const absence = isForOthers && (
		<Notice tone="warning">
			This organization does not have the dataset. The other members can run the job, but only they receive
			its result.
		</Notice>
	);
	return (
		<Section title="Validation and cost" actions={<span role="status">{status}</span>}>
			<Failure error={error} />
			{problems.map((text) => (
				<Notice key={text} tone="warning">
					<Sentence text={text} />
				</Notice>
			))}
			{absence}
			{[...notices, ...notes, ...(unapprovedNote === undefined ? [] : [unapprovedNote])].map((text) => (
				<Notice key={text} tone="neutral">
					<Sentence text={text} />
				</Notice>
			))}
			{spec && !spec.description && (
				<Notice tone="warning">
					The job does not state a purpose. Approvers need to know what it is for.
				</Notice>
			)}
			{cost && <Cost cost={cost} plan={plan} />}
			{plan && <p>{plan.reasons.join(" ")}</p>}
			{schemas && <Schemas {...schemas} />}
			{cost?.disclosure && (
				<details>
					<summary>What this job reveals</summary>
					<DisclosedItems disclosure={cost.disclosure} />
				</details>
			)}
			<div class="row">
				<Confirm
					label="Submit"
					kind="primary"
					title={`Submit ${spec?.name ?? "the job"}?`}
					disabled={!isCurrent || spec === undefined}
					onConfirm={submit}
				>
					<p>
						The job is signed on behalf of this organization, and starts once the members that it is waiting
						for have approved or refused it.{" "}
						{cost?.promise
							? "The privacy budget that it spends cannot be recovered."
							: "It spends no privacy budget, but its results cannot be taken back."}
					</p>
					{absence}
					{cost && <Cost cost={cost} plan={plan} />}
				</Confirm>
			</div>
		</Section>
	);
}

/** Never disables the submit button, because a member can lie about its schema. */
function Schemas({ members, enough, summary }: NonNullable<Check["schemas"]>) {
	const differs = members.some(({ fit }) => fit === "differs");
	return (
		<>
			<Notice tone={differs ? "warning" : enough === "yes" ? "good" : "neutral"}>
				{summary}
				{members
					.filter(({ fit }) => fit !== "matches")
					.map(({ peer, organization, message }) => (
						<div key={peer}>
							{organization} {message}.
						</div>
					))}
			</Notice>
			{members.some(({ differences }) => differences) && (
				<Differences reference="the job" members={members} />
			)}
		</>
	);
}

/** A list of 200 features would push the cost and the submit button out of view. */
function folded(text: string) {
	if (text.length <= MAX_UNFOLDED_CHARACTERS) return text;
	return (
		<details>
			<summary>Show all</summary>
			{text}
		</details>
	);
}

function Cost({ cost, plan }: { readonly cost: NonNullable<Check["cost"]>; readonly plan: Check["plan"] }) {
	const { budget, parameters, participants, rounds, finishesEarly, messageBytes, ring } = cost;
	const derivation = Object.entries(labeledFacts(cost.derivation)).map(([label, text]) => [
		label,
		folded(text),
	]);
	return (
		<Facts
			facts={{
				...Object.fromEntries(derivation),
				Plan: plan && <code title={plan.hash}>{plan.hash.slice(0, 12)}</code>,
				Privacy: privacyText(cost),
				"Local budget": budget && (
					<Meter
						label="Local budget"
						value={budget.epsilonBefore}
						pending={budget.epsilonAfter - budget.epsilonBefore}
						max={budget.epsilonLimit}
						text={`from ${formatNumber(budget.epsilonBefore)} to ${formatNumber(budget.epsilonAfter)} of ${formatNumber(budget.epsilonLimit)} at delta ${formatNumber(budget.delta)}`}
					/>
				),
				Work: `${finishesEarly ? "At most " : ""}${counted(rounds, "round")} at ${counted(participants, "organization")}`,
				Parameters: parameters && `${plan?.exact ? "At most " : ""}${formatCount(parameters)}`,
				"Update size": participants > 1 && messageBytes > 0 && formatBytes(messageBytes),
				Ring: ring && `${ring.bits} bits: ${ring.reason}`,
			}}
		/>
	);
}
