/** The state of one affected job's retraining, and the actions that ask for it and approve it. */
import { useState } from "preact/hooks";
import { parseActor } from "#src/audit/actor.ts";
import { actorText } from "#src/compliance/actorText.ts";
import { Confirm, Field, Notice, Status } from "../../components/index.ts";
import { formatWords, MISSING } from "../../format.ts";
import { href } from "../../route.ts";
import { RpcError } from "../../rpc/error.ts";
import { may, session } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { submit } from "./forms.tsx";
import { LABELS } from "./refusals.ts";

export type ErasureView = ResultOf<"erasure.show">;

interface Props {
	readonly job: ErasureView["jobs"][number];
	readonly view: ErasureView;
	readonly report: (text: string) => void;
}

export function Retraining(props: Props) {
	const { job, retraining } = props.job;
	const pending = props.view.retrainable.find((one) => one.job === job);
	if (!retraining && !pending) return <>{MISSING}</>;
	return (
		<div class="row">
			{retraining && <a href={href(["jobs", retraining.job])}>{formatWords(retraining.state)}</a>}
			{pending?.requested && <Status tone="warning">Needs a second person</Status>}
			{pending &&
				(may("erasure.retrain") ? (
					<Retrain {...props} requested={pending.requested} />
				) : (
					!pending.requested && <Status tone="warning">To do</Status>
				))}
		</div>
	);
}

function Retrain({
	job,
	view,
	report,
	requested,
}: Props & Pick<ErasureView["retrainable"][number], "requested">) {
	const self = parseActor(session.value?.actor ?? "");
	if (view.needsSecondPerson && self.kind === "signed_in")
		return (
			<span class="muted">
				Retraining needs a second person’s approval, so you must sign in with a personal token.
			</span>
		);

	async function retrain(start: string | undefined): Promise<void> {
		try {
			const retrained = await submit("erasure.retrain", { job: job.job, start });
			const records = retrained.withOwnRecords
				? "It uses the records that are registered now."
				: "The dataset is not currently registered at this organization, so the other members will train without this organization, provided that enough of them remain.";
			report([`${job.name} has been proposed again.`, records, ...(retrained.job.notices ?? [])].join(" "));
		} catch (thrown) {
			if (RpcError.from(thrown).code !== "policy.second_person") throw thrown;
			report(
				"Your request has been recorded. The job will not be proposed until a second person approves the request on this page.",
			);
		}
	}

	const effect = (
		<>
			<p>
				This proposes the job again without the withdrawn records, and spends privacy budget like any other
				job. Without differential privacy, comparing the old and new results can reveal those records.
			</p>
			{view.removes.length === 0 && (
				<Notice tone="warning">
					The dataset has not been registered again, so this organization will not take part. If the job
					cannot run without this organization, it will not be proposed.
				</Notice>
			)}
		</>
	);
	if (requested !== undefined && parseActor(requested.by).identity !== self.identity) {
		const start = requested.start === "random" ? "random parameters" : `the model ${requested.start}`;
		return (
			// An open dialog must not approve a request that has changed.
			<Confirm
				key={requested.start}
				label="Approve"
				kind="primary"
				title={`Retrain ${job.name}?`}
				onConfirm={() => retrain(requested.start)}
			>
				<p>
					Requested by {actorText(requested.by)}, starting from {start}.
				</p>
				{effect}
			</Confirm>
		);
	}
	return (
		<Confirm
			label={requested ? "Change" : "Retrain"}
			verb={view.needsSecondPerson ? "Request approval" : "Retrain"}
			title={`Retrain ${job.name}?`}
			onConfirm={({ start }) => retrain(start?.trim() || undefined)}
		>
			{effect}
			{job.model !== null && <StartFields />}
		</Confirm>
	);
}

function StartFields() {
	const [isOther, setIsOther] = useState(false);
	return (
		<>
			<Field label="Start from">
				<select
					name={isOther ? "" : "start"}
					onChange={(event) => setIsOther(event.currentTarget.value === "other")}
				>
					<option value="">The original starting point, or its retrained replacement</option>
					<option value="random">Random parameters</option>
					<option value="other">Another model</option>
				</select>
			</Field>
			{isOther && (
				<Field label={LABELS.start} hint="Enter the 64-digit hash from the model card.">
					<input name="start" required pattern="\s*[0-9a-f]{64}\s*" title="64 hexadecimal digits" />
				</Field>
			)}
		</>
	);
}
