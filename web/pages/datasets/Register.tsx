/** The page that registers a file as a dataset, with a new schema or with an existing one. */
import { useState } from "preact/hooks";
import { distinctName } from "#src/audit/memberNames.ts";
import { Empty, Field, Page, Section } from "../../components/index.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { FileChoice } from "../files/FileChoice.tsx";
import type { GivenFile } from "../files/fileQuestions.ts";
import { ExistingSchema } from "./ExistingSchema.tsx";
import { NewSchema } from "./NewSchema.tsx";

export function Register() {
	return (
		<Page
			title="Register a file"
			parent={{ title: "Datasets", href: href(["datasets"]) }}
			description="Register a file to make it a dataset that jobs can use. Registering does not send any data or spend any privacy budget."
		>
			{may("data.add") ? (
				<FileChoice>{(file) => <SchemaChoice key={file.path} file={file} />}</FileChoice>
			) : (
				<Empty>Only an admin can register a file.</Empty>
			)}
		</Page>
	);
}

function SchemaChoice({ file }: { readonly file: GivenFile }) {
	const { datasets = [], members = [] } =
		useQuery("data.offers", {}, { on: ["data."], everyMs: 30_000 }).data ?? {};
	const [chosen, setChosen] = useState("");
	const sources = new Map(
		datasets.flatMap(({ name: dataset, holders }) =>
			holders.map(({ peer, self }) => {
				const member = self ? undefined : distinctName(members, peer);
				return [[dataset, peer].join(" "), { dataset, peer, member }] as const;
			}),
		),
	);
	const source = sources.get(chosen);
	return (
		<>
			<Section title="Schema" description="All participants of a job need the same schema and dataset name.">
				<Field label="Take the schema from">
					<select value={chosen} onChange={(event) => setChosen(event.currentTarget.value)}>
						<option value="">The file’s columns, which you describe below</option>
						{Array.from(sources, ([key, { dataset, member }]) => (
							<option key={key} value={key}>
								{member === undefined ? `Your dataset ${dataset}` : `${dataset}, as published by ${member}`}
							</option>
						))}
					</select>
				</Field>
			</Section>
			{source ? <ExistingSchema key={chosen} file={file} {...source} /> : <NewSchema file={file} />}
		</>
	);
}
