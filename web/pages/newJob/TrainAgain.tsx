/** Repeats the latest default training of a dataset on its new records, as `althing train --again` does. */
import { useState } from "preact/hooks";
import { Confirm, Facts, Failure, FilePicker, Section, Warnings } from "../../components/index.ts";
import { formatNumber } from "../../format.ts";
import { href, navigate } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useAction, useQuery } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { AcceptField } from "../files/AcceptField.tsx";
import { Mismatches } from "../requests/Mismatches.tsx";

/** A new file that differs from the dataset's schema, and is not added yet. */
interface Offer {
	readonly path: string;
	readonly accept: boolean;
	readonly answers: Readonly<Record<string, string>>;
	readonly fit: ResultOf<"data.match">;
}

/** Shows nothing unless the node has a training to repeat, and the role may repeat it. */
export function TrainAgain({ dataset: again }: { readonly dataset: string }) {
	const { data, error } = useQuery("train.choices", { name: again }, { once: true });
	const [offer, setOffer] = useState<Offer>();
	const [path, setPath] = useState<string>();
	const [submitted, setSubmitted] = useState<{ job: string; warnings: string[] }>();

	async function start(accepted?: Offer): Promise<void> {
		const file = accepted && {
			file: { path: accepted.path, accept: accepted.accept },
			answers: accepted.answers,
			acceptMapping: true,
		};
		const { started, delivered } = await call("train.start", { again, ...file });
		const warnings = [...(delivered?.warnings ?? []), ...started!.plan.warnings];
		setOffer(undefined);
		if (warnings.length > 0) setSubmitted({ job: started!.job, warnings });
		else navigate(href(["jobs", started!.job]));
	}
	async function check({ accept }: Record<string, string | undefined>): Promise<void> {
		if (!path) return start();
		const checked = {
			path,
			accept: accept !== undefined,
			answers: {},
			fit: await call("data.match", { again, path }),
		};
		if (checked.fit.mismatches.length === 0) await start(checked);
		else setOffer(checked);
	}
	const accept = useAction(start);
	const answer = useAction(async (earlier: Offer, id: string, choice: string) => {
		const answers = { ...earlier.answers, [id]: choice };
		setOffer({ ...earlier, answers, fit: await call("data.match", { again, path: earlier.path, answers }) });
	});

	if (data === undefined)
		return ["train.not_found", "rpc.forbidden"].includes(error?.code ?? "") ? null : (
			<Failure error={error} />
		);
	const { choices, grownFile } = data;
	const action = submitted ? (
		<a class="button primary" href={href(["jobs", submitted.job])}>
			Show the job
		</a>
	) : (
		<Confirm
			label="Train again"
			title={`Train ${choices.name ?? again} again?`}
			onOpen={() => setPath(grownFile)}
			onConfirm={check}
		>
			<Choices choices={choices} />
			<FilePicker label="New file" value={path} onChange={setPath} allowsTyping />
			{path && <AcceptField />}
			<p>If you do not choose a new file, the node adds any new records from the dataset’s existing files.</p>
			<p>
				{choices.exact
					? "The training spends no privacy budget, but its results cannot be taken back."
					: "The privacy budget that the training spends cannot be recovered."}
			</p>
		</Confirm>
	);
	return (
		<Section
			title="Earlier training"
			description={`Add new records to ${again}, and repeat its latest training with the same settings.`}
			actions={action}
		>
			<Warnings texts={submitted?.warnings} />
			{offer && (
				<>
					<Mismatches fit={offer.fit} onAnswer={(id, choice) => answer.run(offer, id, choice)} />
					<Failure error={answer.error ?? accept.error} />
					<div class="row">
						<button
							type="button"
							class="primary"
							disabled={offer.fit.mismatches.some(
								({ status }) => status === "blocking" || status === "question",
							)}
							aria-disabled={accept.isBusy || answer.isBusy}
							onClick={() => accept.run(offer)}
						>
							Accept the mapping and train
						</button>
					</div>
				</>
			)}
		</Section>
	);
}

function Choices({ choices }: Pick<ResultOf<"train.choices">, "choices">) {
	const { label, time, event, horizons, where, features, epsilon, federation } = choices;
	return (
		<Facts
			facts={{
				Label: label,
				Time: time,
				Event: event,
				Horizons: horizons?.join(", "),
				Cohort: where?.join(" and "),
				Features: features?.join(", "),
				Privacy: epsilon === undefined ? "No noise" : `Epsilon ${formatNumber(epsilon)}`,
				Participants: federation ? "The federation’s members" : "This organization alone",
			}}
		/>
	);
}
