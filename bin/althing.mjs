#!/usr/bin/env node
// The `althing` command.
import { startCommand } from "./start.mjs";

process.exitCode = await startCommand(import.meta.url, process.argv.slice(2));
