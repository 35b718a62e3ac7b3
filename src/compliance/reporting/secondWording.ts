/** The frozen catalog texts of the first two wordings, where the current catalogs differ. wording.ts applies them. */
import type { Law } from "../../audit/declarations/laws.ts";
import type { ControlResult } from "../assessment.ts";

export type ControlTexts = Partial<Pick<ControlResult, "title" | "requirement" | "appliesWhen" | "notes">>;

export const SECOND_CATALOG_VERSIONS: Readonly<Record<Law, string>> = {
	gdpr: "1.1.0",
	hipaa: "1.1.0",
	ccpa: "1.0.0",
};

export const SECOND_CONTROLS: Readonly<Record<string, ControlTexts>> = {
	"GDPR-03": { title: "Data minimisation", notes: undefined },
	"HIPAA-P01": { notes: undefined },
	"HIPAA-B01": {
		requirement:
			"An impermissible use or disclosure of unsecured information is presumed a breach unless a four-factor assessment shows low probability of compromise. Individuals are notified without unreasonable delay, at most sixty days after discovery. Large breaches are also reported to the media and HHS.",
		notes: undefined,
	},
	"GDPR-18": {
		requirement:
			"A personal-data breach is notified to the authority within 72 hours of awareness unless risk is unlikely. Data subjects are notified when the risk is high. Processors notify controllers without undue delay. All breaches are documented.",
	},
	"GDPR-19": {
		requirement:
			"High-risk processing (large-scale special categories, new technology, systematic evaluation) needs a prior assessment: description, necessity, risks, measures; reviewed on change; prior consultation if high residual risk.",
	},
	"HIPAA-P02": {
		requirement:
			"Each use or disclosure needs a permission: treatment/payment/operations, authorization, board-approved waiver, preparatory review, decedent research, public health, or de-identified/limited data.",
	},
	"HIPAA-P10": {
		requirement:
			"Privacy official, training, safeguards, complaints, sanctions, mitigation, no retaliation, policies, and documentation kept six years.",
	},
	"HIPAA-P11": {
		requirement:
			"Individuals may inspect, obtain and amend information in designated record sets, within thirty and sixty days.",
	},
	"HIPAA-S01": {
		requirement:
			"An accurate and thorough assessment of risks to electronic protected health information and measures that reduce them to a reasonable level.",
	},
	"HIPAA-S04": {
		requirement:
			"Training and reminders, protection from malicious software, log-in monitoring, password management.",
	},
	"HIPAA-S06": {
		requirement:
			"Data backup, disaster recovery, emergency-mode operation, testing and criticality analysis.",
	},
	"HIPAA-S07": {
		requirement: "Periodic technical and non-technical evaluation, also after changes.",
	},
	"HIPAA-S08": {
		requirement:
			"Facility access, workstation use and security; disposal and re-use of media, accountability, backup before moves.",
	},
	"CCPA-08": {
		requirement:
			"On verified request: categories, sources, purposes, recipients and specific pieces of information.",
	},
	"CCPA-13": {
		requirement:
			"Information that cannot reasonably be used to infer about or be linked to a particular consumer, if the business (1) takes reasonable measures against association, (2) publicly commits to keep it de-identified, (3) binds recipients by contract to the same.",
	},
};
