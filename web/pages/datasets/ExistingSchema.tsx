/** Maps a file to a schema that a member has published, or to that of an own dataset. */
import { useState } from "preact/hooks";
import { Empty, Notice, Section, Table, Warnings } from "../../components/index.ts";
import { useLatest, useQuery } from "../../rpc/hooks.ts";
import { FileFailure } from "../files/FileChoice.tsx";
import type { GivenFile } from "../files/fileQuestions.ts";
import { Mismatches } from "../requests/Mismatches.tsx";
import { Registration } from "./Registration.tsx";

interface Props {
	readonly file: GivenFile;
	readonly dataset: string;
	readonly peer: string;
	/** Undefined for this organization. */
	readonly member: string | undefined;
}

export function ExistingSchema({ file, dataset, peer, member }: Props) {
	const [answers, setAnswers] = useState<Readonly<Record<string, string>>>({});
	// Loaded once, so that the schema which is registered is the one that was compared and shown.
	const offers = useQuery("data.offers", { name: dataset }, { once: true });
	const [offer] = offers.data?.datasets ?? [];
	const holder = offer?.holders.find((one) => one.peer === peer);
	const schema = holder?.schema;
	const { headerLine: _, ...given } = file;
	const match = useQuery("data.match", schema && { ...given, schema, answers }, { once: true });
	const fit = useLatest(match.data);
	const error = offers.error ?? match.error;
	if (offer !== undefined && schema === undefined) return <Empty>This schema is no longer available.</Empty>;
	if (fit === undefined || schema === undefined)
		return error ? <FileFailure error={error} /> : <Empty>Comparing the file…</Empty>;

	const { mismatches, mapping, warnings } = fit;
	const unused = (mapping.ignore ?? []) as string[];
	const isOpen = mismatches.some(({ status }) => status === "blocking" || status === "question");
	const mapped = Object.keys(mapping).length > 0 && { mapping };
	// The node lists the parts of one schema, and how the others differ from it.
	const parts = new Map(offer!.parts?.map(({ part, value }) => [part, value as string | undefined]));
	for (const { part, found } of holder!.differences) parts.set(part, found);
	return (
		<>
			<Section
				title="Comparison with your file"
				description="By registering the file, you accept this mapping, which stays on this node. The node detects a different unit of measurement only if the unit appears in the column’s name, so check the units of the other columns against the schema."
			>
				<FileFailure error={error} />
				{mismatches.length === 0 ? (
					<Notice tone="good">The file fits the schema.</Notice>
				) : (
					<Mismatches fit={fit} onAnswer={(id, choice) => setAnswers({ ...answers, [id]: choice })} />
				)}
				{unused.length > 0 && (
					<p>These columns are not in the schema, so jobs cannot use them: {unused.join(", ")}.</p>
				)}
				<p>
					{schema.person === undefined
						? "The unit of privacy is one row, because the schema has no column that identifies a person. A person with several rows gets weaker protection."
						: `The unit of privacy is all rows with the same “${schema.person}”.`}
				</p>
				<Warnings texts={warnings} />
				<details>
					<summary>The schema</summary>
					<Table
						label="Schema"
						rows={[...parts].filter(([, value]) => value !== undefined)}
						rowKey={([part]) => part}
						columns={[
							{ title: "Part", value: ([part]) => part },
							{ title: "Definition", value: ([, value]) => value },
						]}
					/>
				</details>
			</Section>
			<Registration
				file={file}
				suggestedName={member === undefined ? `${dataset}-2` : dataset}
				nameHint={
					member === undefined
						? "Use lowercase letters, digits and hyphens."
						: `Keep this name to take part in jobs with ${member}.`
				}
				ready={match.data === undefined || isOpen ? undefined : { description: schema, ...mapped }}
				pending="Answer the questions above, or correct the file."
			/>
		</>
	);
}
