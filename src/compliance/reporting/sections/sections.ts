/** Assembles a report's sections into a document, depending on the laws that it covers. */

import { type Document, paragraph } from "#src/documents/blocks.ts";
import { minuteText } from "../../sentences.ts";
import { type Report, titleOf } from "../report.ts";
import { disclosuresSection, jobsSection, requestsSection } from "./activities.ts";
import { evidenceSection, overviewSection } from "./controls.ts";
import { erasureSection, impactSection, processingSection } from "./datasets.ts";
import { NONE_RECORDED } from "./marks.ts";
import { statementsSections } from "./statements.ts";
import { summarySection } from "./summary.ts";
import { verificationSection } from "./verification.ts";

export function documentOf(report: Report): Document {
	const { recipe, organization, period, identifier, assessment } = report;
	const sections = [
		summarySection(report),
		...assessment.laws.map(overviewSection),
		processingSection(report),
		jobsSection(report),
		...statementsSections(report),
		...(recipe.laws.includes("hipaa") ? [disclosuresSection(report)] : []),
		requestsSection(report),
		erasureSection(report),
		...(recipe.laws.includes("gdpr") ? [impactSection(report)] : []),
		...assessment.laws.map(evidenceSection),
		verificationSection(report),
	];
	return {
		title: titleOf(recipe.laws),
		subtitle: `${organization}, as of ${minuteText(period.to)}`,
		at: period.to,
		identifier,
		sections: sections.map(({ title, blocks }) => ({
			title,
			blocks: blocks.length === 0 ? [paragraph(NONE_RECORDED)] : blocks,
		})),
	};
}
