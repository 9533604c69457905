"""Generates AWS's files and variables, in the spellings that people use. Each secret is its key id plus "/secret".

It leaves out the differences from botocore that docs/reference/s3.md lists. It names no metadata service but loopback.
"""

import json
import random
import shlex

REGIONS = """us-east-1 us-west-2 eu-central-1 ap-southeast-7 cn-north-1 us-gov-west-1 eusc-de-east-1 us-iso-east-1
    us-isob-east-1 eu-isoe-west-1 us-isof-south-1""".split()
SERVERS = ["http://127.0.0.1:9000", "https://s3.own.test", "https://other.test:8443/"]
TRUTHS = ["true", "True", "TRUE", "false", "1"]


class Setup:
    """Writes the files into `home`. `env` has the variables, and `texts` the files."""

    def __init__(self, seed, home):
        self.random, self.home = random.Random(seed), home
        self.env = {"HOME": str(home), "PATH": "/usr/bin:/bin", "AWS_EC2_METADATA_DISABLED": "true"}
        self.env["AWS_S3_US_EAST_1_REGIONAL_ENDPOINT"] = "regional"
        self.bucket = self.pick("backups", "backups", "with.dots")
        self.config, self.credentials = {}, {}
        self.names = ["default", "backup", "my team", "Prod.1"]
        self.chosen = self.pick(*self.names)
        for name in self.names:
            self.add_profile(name)
        if self.chance(0.1):
            self.config["DEFAULT"] = {"region": self.pick(*REGIONS)}
        if self.chance(0.3):
            self.config["sso-session work"] = {"sso_registration_scopes": "a,\n      sso:account:access"}
        self.add_variables()
        (home / ".aws").mkdir(parents=True)
        (home / "token").write_text("token-in-file")
        self.texts = [
            self.write("config", self.config, "AWS_CONFIG_FILE"),
            self.write("credentials", self.credentials, "AWS_SHARED_CREDENTIALS_FILE"),
        ]

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, share):
        return self.random.random() < share

    def some(self, share, **choices):
        return {name: self.pick(*values) for name, values in choices.items() if self.chance(share)}

    def keys(self, place):
        key = f"{place}{self.random.randrange(10**6)}"
        tokens = self.some(0.2, aws_session_token=[f"{key}#a;b=="], aws_security_token=[f"{key}:old"])
        return {"aws_access_key_id": key, "aws_secret_access_key": f"{key}/secret"} | tokens

    def process(self):
        key, secret, *_ = self.keys("process").values()
        output = {"Version": 1, "AccessKeyId": key, "SecretAccessKey": secret, "Note": "a #b ;c $HOME"}
        output |= self.some(0.5, SessionToken=["t", None], Expiration=["2999-01-01T00:00:00+00:00", None])
        return "echo" + self.pick(" ", "\n      ") + self.pick(shlex.quote, json.dumps)(json.dumps(output))

    def role(self):
        role = {"role_arn": f"arn:aws:iam::123456789012:role/r{self.random.randrange(1000)}"}
        role |= self.some(0.3, role_session_name=["night"], external_id=["a:b/c"], duration_seconds=["1800", "long"])
        if self.chance(0.7):
            return role | {"source_profile": self.pick(*self.names * 5, "absent")}
        return role | self.pick({"web_identity_token_file": self.home / "token"}, {"credential_source": "EcsContainer"})

    def servers(self):
        settings = self.some(0.2, endpoint_url=SERVERS)
        if self.chance(0.2):
            name = settings["services"] = f"own{len(self.config)}"
            services = self.pick(["s3"], ["sts"], ["s3", "sts"])
            self.config[f"services {name}"] = {service: {"endpoint_url": self.pick(*SERVERS)} for service in services}
        return settings

    def add_profile(self, name):
        config = self.some(0.8, region=REGIONS, output=["json"])
        config |= self.some(0.25, use_fips_endpoint=TRUTHS, use_dualstack_endpoint=TRUTHS)
        styles = ["path", "auto"] if "." in self.bucket else ["path", "auto", "virtual"]
        if s3 := self.some(0.2, addressing_style=styles, use_dualstack_endpoint=["true", "false"]):
            config["s3"] = s3
        if name != "default" or self.chosen == name:
            config |= self.servers()
        credentials = self.some(0.1, region=REGIONS)
        if self.chance(0.4):
            config |= self.keys("config")
        if self.chance(0.35):
            credentials |= self.keys("file")
        if self.chance(0.3):
            self.pick(config, credentials)["credential_process"] = self.process()
        if self.chance(0.4):
            self.pick(config, credentials).update(self.role())
        quoted = self.pick(shlex.quote(name), f' "{name}"')
        self.config[name if name == "default" and self.chance(0.8) else f"profile {quoted}"] = config
        if credentials:
            self.credentials[name] = credentials

    def add_variables(self):
        env, token = self.env, str(self.home / "token")
        if self.chosen != "default":
            env[self.pick("AWS_PROFILE", "AWS_DEFAULT_PROFILE")] = self.chosen
        env |= self.some(0.3, AWS_DEFAULT_REGION=REGIONS)
        env |= self.some(0.1, AWS_ENDPOINT_URL=SERVERS, AWS_ENDPOINT_URL_S3=SERVERS, AWS_ENDPOINT_URL_STS=SERVERS)
        env |= self.some(0.15, AWS_USE_FIPS_ENDPOINT=TRUTHS, AWS_USE_DUALSTACK_ENDPOINT=TRUTHS)
        env |= self.some(0.2, HTTPS_PROXY=["http://proxy.test:3128"], https_proxy=["lower.test:8080"])
        # The domain has a region, because in some partitions botocore compares it with a host that it does not contact.
        env |= self.some(
            0.3, NO_PROXY=["*", "x, .own.test", "wn.test"], no_proxy=["other.test:8443", "us-west-2.amazonaws.com"]
        )
        if self.chance(0.1):
            env |= {name.upper(): value for name, value in self.keys("variable").items()}
        if self.chance(0.1):
            env |= {"AWS_WEB_IDENTITY_TOKEN_FILE": token, "AWS_ROLE_ARN": "arn:aws:iam::123456789012:role/pod"}
        if self.chance(0.7):
            env["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:9001" + self.pick("/v1/credentials", "/?a=b")
            env |= self.some(
                0.5, AWS_CONTAINER_AUTHORIZATION_TOKEN=["A b"], AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=[token]
            )

    def write(self, name, sections, variable):
        text = ""
        for section, settings in self.random.sample(list(sections.items()), len(sections)):
            text += f"[{section}]{self.pick('', '', ' # ours')}\n"
            indent = self.pick("", "", "  ", "\t")
            for key, value in self.random.sample(list(settings.items()), len(settings)):
                if isinstance(value, dict):
                    value = "".join(f"\n    {inner} = {given}" for inner, given in value.items())
                text += f"{indent}{self.pick(key, key, key.upper())}{self.pick(' = ', '=', ': ', ':')}{value}"
                text += self.pick("\n", "\n", " \n\n", "\n# region = wrong\n", "\n   ; a note\n")
        path = self.home / ".aws" / name
        if self.chance(0.3):
            path = self.home / name
            self.env[variable] = f"{self.pick(self.home, '~', '$HOME', '${HOME}')}/{name}"
        path.write_text(text, newline=self.pick("\n", "\n", "\r\n", "\r"))
        return text
