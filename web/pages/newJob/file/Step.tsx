/** The question at which a training on a file has paused, or the job that it has submitted. */
import type { ComponentChildren } from "preact";
import type { TrainingProgress } from "#node/api/jobs/trainings.ts";
import { Notice, Table } from "#web/components/index.ts";
import { formatNumber } from "#web/format.ts";
import { href } from "#web/route.ts";

interface Props {
	readonly progress: TrainingProgress;
	/** For the whole training. */
	readonly epsilon: number | undefined;
	readonly onAnswer: (answer: "yes" | "no" | "cancel") => void;
}

const MEASURED =
	"All members will see the following information about your file. The column names come from its header. Everything else was either measured with noise or declared by you. Measured ranges are noisy estimates, not the minimum and maximum of your data, so they can include values that never occur.";
const READ_EXACTLY =
	"All members will see the following information about your file. It was read WITHOUT NOISE, but rare values are left out and the ranges are rounded. During training, the members will also see exact sums over all members’ records.";

export function Step({ progress, epsilon, onAnswer }: Props) {
	const step = progress.paused?.step;
	const ask = (question: ComponentChildren, yes: string, details?: ComponentChildren) => (
		<>
			<Notice tone="active">{question}</Notice>
			{details}
			<div class="row">
				<button type="button" class="primary" onClick={() => onAnswer("yes")}>
					{yes}
				</button>
				<button type="button" onClick={() => onAnswer("cancel")}>
					Cancel
				</button>
			</div>
		</>
	);
	switch (step?.kind) {
		case undefined:
			return <Submitted {...progress} />;
		case "header":
			return ask(
				`Line ${step.line} may contain data instead of column names: ${step.names.join(", ")}. Column names are public. If these are not the names of the columns, cancel and add a header to the file.`,
				"These are the column names",
			);
		case "charge":
			return ask(
				`Measuring your file spends an epsilon of ${formatNumber(progress.spent.description)}, out of the total of ${formatNumber(epsilon)}. Nothing is sent until you have seen the result. If you then cancel, this epsilon is not refunded, but a later proposal reuses the measurement.`,
				"Measure the file",
			);
		case "proposal":
			return ask(
				step.isExact ? READ_EXACTLY : MEASURED,
				"Propose it",
				<Table
					label="Proposed columns"
					rows={step.columns}
					rowKey={({ name }) => name}
					pageSize={Math.max(1, step.columns.length)}
					filterable={false}
					columns={[
						{ title: "Column", value: ({ name }) => name },
						{ title: "Kind", value: ({ text }) => text },
					]}
				/>,
			);
		default:
			return ask(
				"The warnings above describe problems that weaken the privacy guarantee or the model.",
				"Train on these rows anyway",
			);
	}
}

function Submitted({ started, proposed }: TrainingProgress) {
	const job = started?.job ?? proposed?.training ?? proposed?.measurement ?? "";
	let text = `The job has been submitted. It uses the dataset ${started?.dataset}.`;
	if (proposed?.earlier !== undefined)
		text = `This training was already proposed as ${proposed.name}, so the privacy budget is not charged again.`;
	else if (proposed !== undefined)
		text = `The job ${proposed.name} has been proposed. Each of the other members must select its file and approve once, on the Requests page.`;
	return (
		<>
			<Notice tone="good">{text}</Notice>
			{started && <p>{started.plan.reasons.join(" ")}</p>}
			<div class="row">
				<a class="button primary" href={href(["jobs", job])}>
					Show the job
				</a>
			</div>
		</>
	);
}
