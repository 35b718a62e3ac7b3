/** `althing compliance`: the command group for compliance evidence. */
import type { Command } from "commander";
import type { Bind } from "../common/session.ts";
import { registerDeclarations } from "../compliance/declarations.ts";
import { registerRegisters } from "../compliance/registers.ts";
import { registerReport } from "../compliance/report.ts";
import { registerStatus } from "../compliance/status.ts";

export function registerCompliance(program: Command, bind: Bind): void {
	const compliance = program
		.command("compliance")
		.description("collect and report evidence for GDPR, HIPAA and CCPA");
	registerStatus(compliance, bind);
	registerReport(compliance, bind);
	registerDeclarations(compliance, bind);
	registerRegisters(compliance, bind);
}
