/** Trains on a file that has no schema yet, alone or with the other members, as `althing train FILE` does. */
import { useState } from "preact/hooks";
import type { Undeclared } from "#node/training/read/smallTable.ts";
import { Confirm, Empty, Notice, Section, Sentence, Warnings } from "#web/components/index.ts";
import { formatNumber } from "#web/format.ts";
import type { RpcError } from "#web/rpc/error.ts";
import { useLatest, useLive, useQuery } from "#web/rpc/hooks.ts";
import { AcceptField, isAcceptable } from "../../files/AcceptField.tsx";
import { ColumnTable } from "../../files/ColumnTable.tsx";
import type { Answers } from "../../files/declarations.ts";
import { FileChoice, FileFailure } from "../../files/FileChoice.tsx";
import type { GivenFile } from "../../files/fileQuestions.ts";
import type { Typed } from "../../forms/fields.ts";
import { Inputs } from "../../forms/Input.tsx";
import { loadOffers } from "../useSurroundings.ts";
import { buildFileForm } from "./fileForm.ts";
import { Step } from "./Step.tsx";
import { useFileRun } from "./useFileRun.ts";

export function TrainFile() {
	return <FileChoice>{(file) => <Training key={file.path} file={file} />}</FileChoice>;
}

function Training({ file }: { readonly file: GivenFile }) {
	const [typed, update] = useState<Typed>({});
	const [answers, setAnswers] = useState<Answers>(new Map());
	const { run, isBusy, error, start, answer } = useFileRun();
	// Only the names are used. The training finds the columns' kinds itself, with noise if it is private.
	const query = useQuery("data.draft", file, { once: true });
	const draft = useLatest(query.data);
	const offers = useLive("offers", loadOffers, { on: ["federation.", "peer."] });
	if (draft === undefined || offers.data === undefined) {
		const failure = query.error ?? offers.error;
		return failure ? <FileFailure error={failure} /> : <Empty>Reading the file…</Empty>;
	}

	const { members } = offers.data;
	const { groups, columns, targets, request } = buildFileForm({ file, draft, members, typed, answers });
	const undeclared = findUndeclared(error);
	const isUnderWay = isBusy || run?.progress !== undefined;
	return (
		<>
			<FileFailure error={query.error} />
			<fieldset class="stack" disabled={isUnderWay}>
				{groups.map(({ title, description, fields }) => (
					<Section key={title} title={title} description={description}>
						<Inputs fields={fields} update={update} />
					</Section>
				))}
				<Section
					title="Columns"
					description={
						<Sentence text="Ignore any columns whose values will not be known at prediction time (`--ignore`). The node estimates the bounds or categories of the other columns from the data, unless you declare public ones (`--bounds`, `--categories`)." />
					}
				>
					<ColumnTable
						columns={columns}
						roles={targets}
						answers={answers}
						onChange={setAnswers}
						invalid={[...(undeclared?.columns ?? []), error?.facts.column]}
					/>
				</Section>
			</fieldset>
			<Section title="Submission">
				<Warnings texts={run?.warnings} />
				<FileFailure error={error} />
				{undeclared && (
					<Notice tone="neutral">
						Under Columns, choose a kind for each of these columns and enter its bounds or categories from
						public knowledge, or ignore the column: {undeclared.columns.join(", ")}.
					</Notice>
				)}
				{isBusy && <Notice tone="active">The node is preparing the training. Keep this page open.</Notice>}
				{run?.progress && <Step progress={run.progress} epsilon={run.request.epsilon} onAnswer={answer} />}
				{!isUnderWay && (
					<div class="row">
						<Confirm
							label="Train"
							kind="primary"
							title="Train on this file?"
							disabled={request === undefined}
							onConfirm={({ accept }) =>
								start({ ...request!, file: { ...request!.file!, accept: accept !== undefined } })
							}
						>
							<p>
								The file will be registered as a dataset.{" "}
								{request?.exact
									? "The training does not use differential privacy, and the release of its results cannot be undone."
									: `The training spends an epsilon of at most ${formatNumber(request?.epsilon)} from the dataset’s budget, and this cannot be recovered.`}{" "}
								{request?.federation && "You can review the proposal before it is sent."}
							</p>
							{isAcceptable(error) && <AcceptField />}
						</Confirm>
						{request === undefined && <span class="muted">Choose what to predict first.</span>}
					</div>
				)}
			</Section>
		</>
	);
}

function findUndeclared(error: RpcError | undefined): Undeclared | undefined {
	return error?.code === "train.too_few_records" && "open" in error.facts
		? (error.facts as Undeclared)
		: undefined;
}
