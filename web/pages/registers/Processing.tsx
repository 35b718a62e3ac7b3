/** Each dataset's record of processing, and the form that completes it. */
import { useState } from "preact/hooks";
import { HIPAA_PERMISSIONS, LEGAL_BASES, SPECIAL_CONDITIONS } from "#src/audit/declarations/legalGrounds.ts";
import type { Statement } from "#src/audit/declarations/statement.ts";
import { STATEMENT_KEYS, statedText } from "#src/compliance/registers/wording.ts";
import { Confirm, Empty, Facts, Field, Loaded, Section } from "../../components/index.ts";
import { formatWords } from "../../format.ts";
import { may } from "../../rpc/session.ts";
import { type KnownDataset, useKnownDatasets } from "./entries.ts";
import { type Fields, Options, recordedText, submit } from "./forms.tsx";
import { LABELS } from "./refusals.ts";
import { changesIn, fieldText } from "./statement.ts";

const GROUNDS = {
	legalBasis: LEGAL_BASES,
	specialCondition: SPECIAL_CONDITIONS,
	hipaaPermission: HIPAA_PERMISSIONS,
};
const NOT_STATED = "Not stated";

export function Processing() {
	return (
		<Loaded query={useKnownDatasets()}>
			{(datasets) =>
				datasets.length === 0 ? (
					<Empty>There are no datasets yet. Ask your operator to register one.</Empty>
				) : (
					datasets.map((dataset) => <Stated key={dataset.name} {...dataset} />)
				)
			}
		</Loaded>
	);
}

function Stated({ name, standing, statement, stated }: KnownDataset) {
	const keys = STATEMENT_KEYS.filter(
		(key) => key !== "specialCondition" || statement.specialCategories?.length,
	);
	const facts = keys.map((key) => [
		LABELS[key],
		statedText(statement, key) ?? <span class="muted">{NOT_STATED}</span>,
	]);
	return (
		<Section
			title={standing === "registered" ? name : `${name} (${standing})`}
			description={stated ? `Last changed on ${recordedText(stated)}` : "Nothing has been recorded yet."}
			actions={may("processing.state") && <Edit dataset={name} statement={statement} />}
		>
			<Facts facts={Object.fromEntries(facts)} />
		</Section>
	);
}

function Edit({ dataset, statement }: { readonly dataset: string; readonly statement: Statement }) {
	// The statement as the dialog opened on it. A refresh must not change the form under the user's hands.
	const [shown, setShown] = useState(statement);
	async function save(fields: Fields): Promise<void> {
		const changes = changesIn(fields, shown);
		if (Object.keys(changes).length > 0) await submit("processing.state", { dataset, statement: changes });
	}
	return (
		<Confirm
			label="Edit"
			verb="Save"
			title={`Record of processing for ${dataset}`}
			onOpen={() => setShown(statement)}
			onConfirm={save}
		>
			<StatementFields statement={shown} />
		</Confirm>
	);
}

function StatementFields({ statement }: { readonly statement: Statement }) {
	const count = statement.specialCategories?.length;
	const statedSpecial = count === undefined ? "" : count === 0 ? "none" : "some";
	const [special, setSpecial] = useState<string>(statedSpecial);

	// A field can be changed but not withdrawn, so one that is stated is required.
	const input = (name: keyof Statement) => ({
		name,
		required: name in statement,
		defaultValue: fieldText(statement, name),
	});
	const ground = (name: keyof typeof GROUNDS) => (
		<Field label={LABELS[name]}>
			<select name={name}>
				<Options
					values={Object.keys(GROUNDS[name])}
					chosen={statement[name]}
					none={name in statement ? undefined : NOT_STATED}
					text={(value) => formatWords(statedText({ [name]: value }, name)!)}
				/>
			</select>
		</Field>
	);
	return (
		<div class="fields statement">
			<Field
				label={LABELS.purpose}
				hint="A job keeps the purpose that applied when it first read the records."
			>
				<textarea {...input("purpose")} />
			</Field>
			{ground("legalBasis")}
			<Field label={LABELS.subjects} hint="Enter one per line, such as adult inpatients.">
				<textarea {...input("subjects")} />
			</Field>
			<Field label={LABELS.categories} hint="Enter one per line, such as diagnoses.">
				<textarea {...input("categories")} />
			</Field>
			<Field
				label="Special categories"
				hint="Whether the dataset contains data covered by GDPR Art. 9(1), such as health data."
			>
				<select name="special" onChange={(event) => setSpecial(event.currentTarget.value)}>
					<Options
						values={["none", "some"]}
						chosen={statedSpecial}
						none={statedSpecial ? undefined : NOT_STATED}
						text={(value) => `There are ${value}`}
					/>
				</select>
			</Field>
			<Field
				label={LABELS.retainUntil}
				hint="The last day on which the data may be kept. The node reports this date, but does not delete anything."
			>
				<input type="date" {...input("retainUntil")} />
			</Field>
			{special === "some" && (
				<>
					<Field label={LABELS.specialCategories} hint="Enter one per line.">
						<textarea {...input("specialCategories")} required />
					</Field>
					{ground("specialCondition")}
				</>
			)}
			<Field label={LABELS.transfers} hint="List the countries and the safeguards, or enter “none”.">
				<textarea {...input("transfers")} />
			</Field>
			<Field
				label={LABELS.sponsor}
				hint="For HIPAA, enter the name, address and telephone number of the sponsor’s office."
			>
				<textarea {...input("sponsor")} />
			</Field>
			{ground("hipaaPermission")}
		</div>
	);
}
