/**
 * Records of processing as JSON-LD in the Data Privacy Vocabulary, version 2 (https://w3id.org/dpv). The context is
 * inline, so reading it needs no network. DPV has no terms for epsilon, gaps or log entries: those are ours.
 */

import { LEGAL_BASES, SPECIAL_CONDITIONS } from "../../audit/declarations/legalGrounds.ts";
import type { Safeguard } from "../../audit/safeguards.ts";
import type { ProcessingRecord } from "../registers/processing.ts";
import { statedText } from "../registers/wording.ts";
import { NAMESPACE, type Report } from "./report.ts";

const CONTEXT = {
	dpv: "https://w3id.org/dpv#",
	"eu-gdpr": "https://w3id.org/dpv/legal/eu/gdpr#",
	dct: "http://purl.org/dc/terms/",
	rdf: "http://www.w3.org/1999/02/22-rdf-syntax-ns#",
	xsd: "http://www.w3.org/2001/XMLSchema#",
	althing: NAMESPACE,
};

const MEASURES: Readonly<Record<Safeguard, string>> = {
	differential_privacy: "dpv:DifferentialPrivacy",
	secure_aggregation: "dpv:SecureMultiPartyComputation",
	secure_mpc: "dpv:SecureMultiPartyComputation",
	homomorphic_encryption: "dpv:HomomorphicEncryption",
};
const ORGANIZATION = { "@id": "_:organization" };

export function dpvOf({ identifier, notice, period, organization, assessment, registers }: Report): object {
	const { contact, roles = [] } = assessment.organization ?? {};
	return {
		"@context": CONTEXT,
		"@id": identifier,
		"@type": "dpv:ROPA",
		"dct:description": notice,
		"dct:created": { "@type": "xsd:dateTime", "@value": period.to },
		"dct:publisher": {
			...ORGANIZATION,
			"@type": "dpv:Organisation",
			"dpv:hasName": organization,
			"dpv:hasContact": contact,
		},
		"dpv:hasProcess": registers.processing.map((record) => processOf(record, roles)),
	};
}

function processOf(record: ProcessingRecord, roles: readonly string[]): object {
	const { statement, jobs, recipients, budget } = record;
	const { purpose, legalBasis, specialCondition, retainUntil } = statement;
	const terms = (...ids: readonly (string | false | undefined)[]) =>
		ids.flatMap((id) => (id ? [{ "@id": id }] : []));
	const titled = (type: string, titles: readonly string[] = []) =>
		titles.map((title) => ({ "@type": type, "dct:title": title }));
	return {
		"@type": "dpv:Process",
		"dct:title": record.dataset,
		"dpv:hasDataController": roles.some((role) => role.endsWith("controller")) ? ORGANIZATION : undefined,
		"dpv:hasDataProcessor": roles.includes("processor") ? ORGANIZATION : undefined,
		"dpv:hasPurpose": purpose && { "@type": "dpv:Purpose", "dct:description": purpose },
		"dpv:hasLegalBasis": terms(
			legalBasis && `eu-gdpr:A6-1-${LEGAL_BASES[legalBasis]}`,
			specialCondition && `eu-gdpr:A9-2-${SPECIAL_CONDITIONS[specialCondition]}`,
		),
		"dpv:hasDataSubject": titled("dpv:DataSubject", statement.subjects),
		"dpv:hasPersonalData": [
			...titled("dpv:PersonalData", statement.categories),
			...titled("dpv:SpecialCategoryPersonalData", statement.specialCategories),
		],
		"dpv:hasProcessing": terms("dpv:Access", jobs > 0 && "dpv:Analyse", recipients.length > 0 && "dpv:Share"),
		"dpv:hasRecipient": recipients.map((name) => ({ "@type": "dpv:Recipient", "dpv:hasName": name })),
		"dpv:hasStorageCondition": retainUntil && {
			"@type": ["dpv:StorageDuration", "dpv:UntilTimeDuration"],
			"rdf:value": { "@type": "xsd:date", "@value": retainUntil },
		},
		"dpv:hasTechnicalMeasure": record.safeguards.map((one) => ({
			"@type": MEASURES[one.safeguard],
			"althing:jobs": one.jobs,
		})),
		"althing:jobs": jobs,
		"althing:transfers": statement.transfers,
		"althing:hipaaPermission": statedText(statement, "hipaaPermission"),
		"althing:epsilonSpent": budget?.epsilonSpent,
		"althing:epsilonLimit": budget?.epsilonLimit,
		"althing:privacyUnit": budget?.unit,
		"althing:caveat": record.caveat,
		"althing:notStated": record.gaps,
		"althing:logRange": record.entries.map((range) => range.join("-")),
	};
}
