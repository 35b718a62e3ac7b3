/** Erasure. `#/registers/erasure/DATASET` shows what it reaches, and `?request=REFERENCE` names the request it fulfills. */
import { useState } from "preact/hooks";
import { descentText, listText } from "#src/compliance/registers/wording.ts";
import { Confirm, Facts, Field, Loaded, Notice, Section, Table } from "../../components/index.ts";
import { counted, formatWords } from "../../format.ts";
import { href, type Route } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { type KnownDataset, useKnownDatasets } from "./entries.ts";
import { type Fields, Options, submit } from "./forms.tsx";
import { type ErasureView, Retraining } from "./Retraining.tsx";
import { isOpen, useRequests } from "./SubjectRequests.tsx";

export function Erasure({ path: [name], query }: Route) {
	return (
		<Loaded query={useKnownDatasets()}>
			{(datasets) => {
				const dataset = datasets.find((one) => one.name === name);
				if (dataset === undefined) return <Choice datasets={datasets} query={query} />;
				return <DatasetErasure dataset={dataset} request={query.get("request")} />;
			}}
		</Loaded>
	);
}

function Choice({ datasets, query }: { readonly datasets: KnownDataset[]; readonly query: URLSearchParams }) {
	const link = ({ name }: KnownDataset) => (
		<a href={href(["registers", "erasure", name], Object.fromEntries(query))}>{name}</a>
	);
	return (
		<Section
			title="Datasets"
			description="Choose a dataset to see what erasing it would affect, or which models still need to be retrained."
		>
			<Table
				label="Datasets"
				rows={datasets}
				rowKey={({ name }) => name}
				empty="No datasets."
				columns={[
					{ title: "Dataset", value: ({ name }) => name, cell: link },
					{ title: "State", value: ({ standing }) => formatWords(standing) },
				]}
			/>
		</Section>
	);
}

function DatasetErasure({
	dataset: { name, standing },
	request,
}: {
	readonly dataset: KnownDataset;
	readonly request: string | null;
}) {
	const [done, report] = useState<string | undefined>(undefined);
	// This reads the whole log, so it is not polled.
	const erasure = useQuery("erasure.show", { dataset: name }, { on: ["job.state"] });
	return (
		<Loaded query={erasure}>
			{(view) => {
				const isWithdrawn = standing === "erased" && view.removes.length === 0;
				const isUnfinished = isWithdrawn || view.retrainable.length > 0;
				const reach = !isWithdrawn && (
					<Section
						key="reach"
						title={`What erasing ${name}${isUnfinished ? " again" : ""} would affect`}
						description="Erasure withdraws the whole dataset. To erase only one person, ask your operator to register the remaining records again afterward."
						actions={
							may("erasure.order") && (
								<Erase name={name} request={request} view={view} report={report} onOpen={erasure.refetch} />
							)
						}
					>
						<Reach {...view} />
					</Section>
				);
				// The keys keep an open dialog open when the sections change places.
				return (
					<>
						{done && <Notice tone="good">{done}</Notice>}
						{isUnfinished ? <NextSteps name={name} isRegistered={standing === "registered"} /> : reach}
						<Section
							key="jobs"
							title="Models and results"
							description="After an erasure, retrain these jobs in the order shown. Each retraining spends privacy budget like any other job."
						>
							<AffectedJobs view={view} report={report} />
						</Section>
						{isUnfinished && reach}
					</>
				);
			}}
		</Loaded>
	);
}

function Reach({ removes, stops, jobs }: ErasureView) {
	const holders = [...new Set(jobs.flatMap(({ heldBy }) => heldBy))];
	const names = jobs.map(({ name }) => name);
	const results = `The models and results of ${counted(jobs.length, "job")}: ${listText(names, 5)}.`;
	return (
		<Facts
			facts={{
				"Datasets withdrawn": listText(removes),
				"Jobs stopped": listText(stops.map(({ name }) => name)),
				Deleted: "The node’s stored sample of the records, and the logs of all trainers.",
				"Not deleted": `Your source file. ${jobs.length > 0 ? results : ""}`,
				"Results held by": holders.length > 0 && listText(holders),
			}}
		/>
	);
}

function Erase(props: {
	readonly name: string;
	readonly request: string | null;
	readonly view: ErasureView;
	readonly report: (text: string) => void;
	readonly onOpen: () => void;
}) {
	const { name, view } = props;
	const open = useRequests().data?.requests.filter(isOpen) ?? [];
	async function erase({ reference, shared }: Fields): Promise<void> {
		const order = { dataset: name, reference: reference || undefined, shared: shared !== undefined };
		const { removed, stopped } = await submit("erasure.order", order);
		props.report(
			`Withdrew ${counted(removed.length, "dataset")} and stopped ${counted(stopped.length, "job")}.`,
		);
	}
	return (
		<Confirm label="Erase" kind="danger" title={`Erase ${name}?`} onOpen={props.onOpen} onConfirm={erase}>
			<Notice tone="warning">This cannot be undone, and a stopped job cannot be resumed.</Notice>
			<Reach {...view} />
			<Field label="Subject request" hint="The request stays open until you close it.">
				<select name="reference">
					<Options
						values={open.map(({ reference }) => reference)}
						chosen={props.request}
						none="None"
						text={String}
					/>
				</select>
			</Field>
			{view.shared.length > 0 && (
				// A changed list needs a new confirmation.
				<label key={view.shared.join()}>
					<input type="checkbox" name="shared" required /> Also withdraw the datasets that share this budget
					but hold other records: {listText(view.shared)}
				</label>
			)}
			<Field label="Dataset’s name" hint={`Type ${name} to confirm.`}>
				<input
					required
					autocomplete="off"
					autocapitalize="off"
					pattern={name.replaceAll(".", "\\.")}
					title={name}
				/>
			</Field>
		</Confirm>
	);
}

function NextSteps({ name, isRegistered }: { readonly name: string; readonly isRegistered: boolean }) {
	return (
		<Section
			title={`Finish the erasure of ${name}`}
			description="The records have been withdrawn, but the node does not delete their source or any existing models."
		>
			<ol>
				<li>
					{isRegistered
						? "The dataset has been registered again. Check with your operator that the right records were deleted."
						: "Ask your operator to delete the records at their source, and to register any remaining records under the same dataset name."}
				</li>
				<li>Retrain each model below, and notify everyone who has a copy of the old model.</li>
				<li>
					Answer and close the <a href={href(["registers", "requests"])}>subject request</a>, if there is one.
				</li>
			</ol>
		</Section>
	);
}

function AffectedJobs({
	view,
	report,
}: {
	readonly view: ErasureView;
	readonly report: (text: string) => void;
}) {
	return (
		<Table
			label="Models and results"
			rows={view.jobs}
			rowKey={({ job }) => job}
			empty="No job has used this dataset."
			columns={[
				{
					title: "Job",
					value: ({ name }) => name,
					cell: (one) => (
						<>
							<strong>{one.name}</strong> <code class="muted">{one.job.slice(0, 8)}</code>
							<div class="muted">{descentText(one, view.jobs)}</div>
						</>
					),
				},
				{
					title: "Model",
					cell: ({ job, model }) => model && <a href={href(["models", job])}>{model.slice(0, 8)}</a>,
					secondary: true,
				},
				{ title: "Held by", value: ({ heldBy }) => heldBy.join(", ") || undefined, secondary: true },
				{
					title: "Exported files",
					value: ({ exportedFiles }) => exportedFiles,
					numeric: true,
					secondary: true,
				},
				{ title: "Retraining", cell: (job) => <Retraining job={job} view={view} report={report} /> },
			]}
		/>
	);
}
