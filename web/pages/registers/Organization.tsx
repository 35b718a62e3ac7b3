/** The organization's legal profile, which heads every compliance report. */
import { LEGAL_ROLES } from "#src/audit/declarations/laws.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import { Confirm, Facts, Field, Loaded, Section } from "../../components/index.ts";
import { formatWords } from "../../format.ts";
import { may } from "../../rpc/session.ts";
import { useEntries } from "./entries.ts";
import { CountryField, type Fields, recordedText, submit } from "./forms.tsx";
import { LABELS } from "./refusals.ts";

export function Organization() {
	return (
		<Loaded query={useEntries("compliance.profile")}>
			{(entries) => {
				const latest = entries.at(-1);
				const profile = latest?.facts;
				return (
					<Section
						title="Legal profile"
						description={
							latest ? `Last changed on ${recordedText(latest)}` : "Nothing has been recorded yet."
						}
						actions={may("compliance.profile") && <Edit profile={profile} />}
					>
						{profile && (
							<Facts
								facts={{
									[LABELS.name]: profile.name,
									[LABELS.country]: profile.country,
									[LABELS.roles]: profile.roles.map(formatWords).join(", "),
									[LABELS.contact]: profile.contact,
								}}
							/>
						)}
					</Section>
				);
			}}
		</Loaded>
	);
}

function Edit({ profile }: { readonly profile: FactsOf<"compliance.profile"> | undefined }) {
	const save = (fields: Fields) =>
		submit("compliance.profile", {
			name: fields.name!,
			country: fields.country!.toUpperCase(),
			roles: LEGAL_ROLES.filter((role) => role in fields),
			contact: fields.contact!,
		});
	return (
		<Confirm label="Edit" verb="Save" title="Legal profile" onConfirm={save}>
			<Field label={LABELS.name}>
				<input name="name" required defaultValue={profile?.name} />
			</Field>
			<CountryField value={profile?.country} />
			<fieldset class="legal-roles">
				<legend>{LABELS.roles}</legend>
				{LEGAL_ROLES.map((role) => (
					<label key={role}>
						<input type="checkbox" name={role} defaultChecked={profile?.roles.includes(role)} />{" "}
						{formatWords(role)}
					</label>
				))}
			</fieldset>
			<Field
				label={LABELS.contact}
				hint="Enter the contact details of your privacy office, not of an individual."
			>
				<input name="contact" required defaultValue={profile?.contact} />
			</Field>
		</Confirm>
	);
}
