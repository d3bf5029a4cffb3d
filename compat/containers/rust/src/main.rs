//! The Kafka modules of Testcontainers for Rust, with this image. Blumfeld's own command is the client.
use std::error::Error;
use std::process::Command;
use testcontainers_modules::kafka::{apache, confluent};
use testcontainers_modules::testcontainers::core::{ExecCommand, WaitFor};
use testcontainers_modules::testcontainers::{runners::SyncRunner, GenericImage, ImageExt};

type Text = Result<String, Box<dyn Error>>;

fn exchange(port: u16) -> Text {
    let servers = format!("127.0.0.1:{port}");
    let client = "node build/bin/main.cjs";
    let script = format!(
        "echo hello | {client} produce --bootstrap-server {servers} greetings && {client} consume --bootstrap-server {servers} greetings"
    );
    let output = Command::new("sh").args(["-c", &script]).output()?;
    Ok(format!("{}{}", String::from_utf8(output.stdout)?, String::from_utf8(output.stderr)?))
}

fn split_tag(image: &str) -> (&str, &str) {
    image.split_once(':').unwrap_or((image, "latest"))
}

fn report(name: &str, test: impl Fn() -> Text) {
    match test() {
        Ok(read) if read.contains("hello") => println!("ok {name}"),
        Ok(read) => println!("FAIL {name}: read {read:?}"),
        Err(error) => println!("FAIL {name}: {error}"),
    }
}

fn main() {
    let images: Vec<String> = std::env::args().skip(1).collect();
    report("Apache's Kafka", || {
        let (name, tag) = split_tag(images.last().expect("the image is the argument"));
        let kafka = apache::Kafka::default().with_jvm_image().with_name(name).with_tag(tag).start()?;
        exchange(kafka.get_host_port_ipv4(apache::KAFKA_PORT)?)
    });

    // This module changes advertised.listeners of a running broker, which Blumfeld's image refuses.
    if images[0].starts_with("confluentinc/") {
        report("Confluent's Kafka", || {
            let kafka = confluent::Kafka::default().start()?;
            exchange(kafka.get_host_port_ipv4(confluent::KAFKA_PORT)?)
        });
    }

    if let Ok(image) = std::env::var("SECOND_IMAGE") {
        report("a second container", || {
            let _kafka = apache::Kafka::default().start()?;
            let (name, tag) = split_tag(&image);
            let second = GenericImage::new(name, tag).with_wait_for(WaitFor::message_on_stdout("ready")).start()?;
            let command = ExecCommand::new(["sh", "-c", "printf hello; exit 3"]);
            let mut result = second.exec(command)?;
            let output = String::from_utf8(result.stdout_to_vec()?)?;
            match result.exit_code()? {
                Some(3) => Ok(output),
                other => Err(format!("exit code {other:?}").into()),
            }
        });
    }
}
