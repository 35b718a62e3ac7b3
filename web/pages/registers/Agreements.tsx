import { inForceAt } from "#src/compliance/registers/agreements.ts";
import { dayOf } from "#src/compliance/registers/deadlines.ts";
import { Confirm, Field, Loaded, Section, Status, Table } from "../../components/index.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { useEntries } from "./entries.ts";
import { CountryField, type Fields, submit, useDocument } from "./forms.tsx";
import { type Partner, partnersOf } from "./partners.ts";
import { LABELS } from "./refusals.ts";

export function Agreements() {
	const node = useQuery("node.status", {});
	const entries = useEntries("charter.changed", "compliance.agreement", "backup.restored");
	return (
		<Loaded query={node}>
			{({ peer }) => (
				<Loaded query={entries}>{(all) => <Partners partners={partnersOf(all, peer)} />}</Loaded>
			)}
		</Loaded>
	);
}

function Partners({ partners }: { readonly partners: readonly Partner[] }) {
	const action = { title: "Action", cell: (partner: Partner) => <RecordAgreement {...partner} /> };
	const recorded = partners.flatMap(({ name, agreements }) =>
		agreements.map((entry) => ({ ...entry, name })),
	);
	return (
		<>
			<Section
				title="Members"
				description="You need an agreement with each current or former member that takes part in a job."
			>
				<Table
					label="Members"
					rows={partners}
					rowKey={({ peer }) => peer}
					empty="There are no other members."
					columns={[
						{ title: "Member", value: ({ name }) => name },
						{ title: "Agreement", cell: (partner) => <Standing {...partner} /> },
						...(may("compliance.agreement") ? [action] : []),
					]}
				/>
			</Section>
			<Section
				title="Recorded agreements"
				description="A newer entry for a member replaces the earlier ones, beginning on its start date."
			>
				<Table
					label="Recorded agreements"
					rows={recorded.toSorted((a, b) => b.index - a.index)}
					rowKey={({ index }) => index}
					columns={[
						{ title: "Member", value: ({ name }) => name },
						{ title: "From", cell: ({ facts }) => <time>{dayOf(facts.validFrom)}</time> },
						{ title: "Expires", cell: ({ facts }) => <time>{dayOf(facts.expiresAt)}</time> },
						{ title: LABELS.country, value: ({ facts }) => facts.country, secondary: true },
						{
							title: LABELS.transferInstrument,
							value: ({ facts }) => facts.transferInstrument,
							secondary: true,
						},
						{ title: LABELS.reference, value: ({ facts }) => facts.reference, secondary: true },
						{
							title: "Entry",
							cell: (entry) => <a href={href(["audit", `${entry.index}`])}>{entry.index}</a>,
							secondary: true,
						},
					]}
				/>
			</Section>
		</>
	);
}

function Standing({ agreements }: Partner) {
	if (inForceAt(agreements, new Date().toISOString())) return <Status tone="good">In force</Status>;
	return <Status tone="warning">{agreements.length === 0 ? "Missing" : "Not in force"}</Status>;
}

function RecordAgreement({ peer, name, agreements }: Partner) {
	const latest = agreements.at(-1)?.facts;
	const document = useDocument(latest);
	// A time of day that was recorded by other means stays as it is.
	const timeOf = (day = "", before = "") => (day === dayOf(before) ? before : `${day}T00:00:00.000Z`);
	const save = async (fields: Fields) =>
		submit("compliance.agreement", {
			member: peer,
			country: fields.country!.toUpperCase(),
			validFrom: timeOf(fields.validFrom, latest?.validFrom),
			expiresAt: timeOf(fields.expiresAt, latest?.expiresAt),
			transferInstrument: fields.transferInstrument?.trim() || undefined,
			...(await document.read(fields)),
		});
	return (
		<Confirm
			label={latest ? "Update" : "Record"}
			verb="Save"
			title={`Agreement with ${name}`}
			onConfirm={save}
		>
			{latest && <p>To end the agreement early, change its expiry date.</p>}
			<div class="fields">
				{(["validFrom", "expiresAt"] as const).map((key) => (
					<Field key={key} label={LABELS[key]} hint="The date refers to the start of the day (00:00 UTC).">
						<input name={key} type="date" required defaultValue={latest && dayOf(latest[key])} />
					</Field>
				))}
			</div>
			<CountryField value={latest?.country} />
			<Field
				label={LABELS.transferInstrument}
				hint="The safeguard for transfers to a member outside the EEA, such as standard contractual clauses."
			>
				<input name="transferInstrument" defaultValue={latest?.transferInstrument} />
			</Field>
			{document.fields}
		</Confirm>
	);
}
