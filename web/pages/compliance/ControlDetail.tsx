/** One control: its legal requirement, the node's findings with their evidence, and attestations. */

import { actorText } from "#src/compliance/actorText.ts";
import { Confirm, Facts, Field, Section, Sentence, Status, type Tone } from "../../components/index.ts";
import { formatDate, formatWords } from "../../format.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { type Fields, submit, useDocument } from "../registers/forms.tsx";
import { Evidence } from "./Evidence.tsx";
import { useNames } from "./names.tsx";
import { Remedy } from "./Remedy.tsx";

export type Law = ResultOf<"compliance.status">["laws"][number];
export type Control = Law["controls"][number];
type Attestation = Control["attestations"][number];
type Outcome = Control["state"] | Control["checks"][number]["outcome"] | Attestation["standing"];

const TONES: Readonly<Record<Outcome, Tone>> = {
	checks_passed: "good",
	check_failed: "bad",
	attestation_missing: "warning",
	too_little_evidence: "neutral",
	not_applicable: "neutral",
	passed: "good",
	failed: "bad",
	no_evidence: "neutral",
	valid: "good",
	missing: "warning",
	expired: "warning",
	withdrawn: "warning",
};

export function Verdict({ outcome }: { readonly outcome: Outcome }) {
	return <Status tone={TONES[outcome]}>{formatWords(outcome)}</Status>;
}

export function provisionsOf({ references }: Control): string {
	return references.map(({ provision }) => provision).join(", ");
}

export function ControlDetail({ control }: { readonly control: Control }) {
	const { requirement, appliesWhen, notes, exclusion, checks, attestations } = control;
	const withNames = useNames();
	return (
		<>
			<Section title="Requirement">
				<Facts
					facts={{
						Provisions: provisionsOf(control),
						Requires: requirement,
						"Applies when": appliesWhen,
						Note: notes,
						"Not applicable":
							exclusion && `${exclusion.reason} (${actorText(exclusion.by)}, ${formatDate(exclusion.at)})`,
					}}
				/>
			</Section>
			{checks.length > 0 && (
				<Section
					title="Checks"
					description="Automated findings, with the audit log entries that support them."
				>
					{checks.map(({ id, label, outcome, text, finding, remedy, entries }) => (
						<article key={id} class="stack finding">
							<h3 class="row">
								{label} <Verdict outcome={outcome} />
							</h3>
							<p class="muted">
								<Sentence text={text} />
							</p>
							<p>{finding}</p>
							<Remedy id={id} remedy={remedy} entries={entries} />
							{entries.length > 0 && <Evidence ranges={entries} withNames={withNames} />}
						</article>
					))}
				</Section>
			)}
			{attestations.length > 0 && (
				<Section
					title="Attestations"
					description="Facts that the node cannot check, so a person must attest to them."
				>
					{attestations.map((attestation) => (
						<Attested key={attestation.id} attestation={attestation} />
					))}
				</Section>
			)}
		</>
	);
}

function Attested({ attestation }: { readonly attestation: Attestation }) {
	const { id, standing, statement, role, filed } = attestation;
	return (
		<article class="stack finding">
			<div class="heading">
				<h3 class="row">
					{id} <Verdict outcome={standing} />
				</h3>
				{may("compliance.attest") && <Attest attestation={attestation} />}
			</div>
			<p>{statement}</p>
			<Facts
				facts={{
					Role: filed?.role ?? role,
					Filed: filed && `${formatDate(filed.at)} by ${actorText(filed.by)}, entry ${filed.entry}`,
					Expires: filed && formatDate(filed.expiresAt),
					"Document’s SHA-256": filed && <code>{filed.documentSha256}</code>,
					Location: filed?.reference,
				}}
			/>
		</article>
	);
}

function Attest({ attestation: { id, statement, role } }: { readonly attestation: Attestation }) {
	const document = useDocument();
	const attest = async (fields: Fields) =>
		submit("compliance.attest", { attestation: id, role: fields.role!, ...(await document.read(fields)) });
	return (
		<Confirm label="Attest" title={`Attest ${id}?`} onConfirm={attest}>
			<p>{statement}</p>
			<Field label="Your role">
				<select name="role">
					{role.split(" or ").map((one) => (
						<option key={one}>{one}</option>
					))}
				</select>
			</Field>
			{document.fields}
		</Confirm>
	);
}
