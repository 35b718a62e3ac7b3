#!/usr/bin/env node
import { startTestnet } from "./start.mjs";

process.exitCode = await startTestnet(import.meta.url, process.argv.slice(2));
